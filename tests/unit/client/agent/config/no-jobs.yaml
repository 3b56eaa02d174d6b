# 2: "jobs" is missing
holder: node-a
