# What batond links too.
foreach(part system time backup names bundle setup)
    add_subdirectory(${part})
endforeach()
