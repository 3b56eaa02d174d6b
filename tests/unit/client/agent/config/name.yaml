# 2: name: "team a" isn't 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - starting with a letter or digit
name: team a
jobs: []
