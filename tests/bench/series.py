"""Turns repeated measurements into the series that the report shows."""


def by_figure(seen: dict[str, list[dict[str, float]]]) -> dict[str, dict[str, list[float]]]:
    """From the measurements of each case to the values of each of its figures."""
    return {case: {figure: [one[figure] for one in measurements] for figure in measurements[0]} for case, measurements in seen.items()}
