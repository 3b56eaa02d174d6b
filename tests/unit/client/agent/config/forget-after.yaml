# 2: forget_after: give a duration from 1s to 365d
forget_after: 0
jobs: []
