# Nothing: the chart as it is.
