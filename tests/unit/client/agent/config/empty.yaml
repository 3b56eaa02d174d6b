# the file is empty
