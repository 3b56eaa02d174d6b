# the file has to be keys with values
compaction
