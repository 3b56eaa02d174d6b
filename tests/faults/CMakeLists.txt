# Libraries that the end-to-end tests preload into a real batond or baton.
foreach(library clock_faults disk_faults random_faults open_faults small_buffers)
    add_library(${library} MODULE ${library}.c)
    target_compile_options(${library} PRIVATE -fno-sanitize=all)
    target_link_options(${library} PRIVATE -fno-sanitize=all)
endforeach()
