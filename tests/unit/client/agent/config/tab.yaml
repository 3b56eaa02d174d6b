# 5: YAML allows no tab here: use spaces
holder: node-a
jobs:
  - schedule: a
	every: 15m
