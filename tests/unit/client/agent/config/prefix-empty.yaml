# 2: "prefix" is empty
prefix:
jobs: []
