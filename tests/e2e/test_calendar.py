"""Weekday offsets and periods with a start, while a node of 0.6.0 remains. The rules are tested in tests/fleet/scenarios."""

