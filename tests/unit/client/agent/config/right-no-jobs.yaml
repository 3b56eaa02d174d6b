# right
holder: node-a
jobs: []
