# Libraries that tests in tests/e2e preload into a real program.
foreach(library
    disk_faults    # batond, test_faults.py
    random_faults  # baton, test_client_keys.py
    open_faults    # batond, test_reload.py
    small_buffers  # batond, test_bounds.py
)
    add_library(${library} MODULE ${library}.c)
    target_compile_options(${library} PRIVATE -fno-sanitize=all)
    target_link_options(${library} PRIVATE -fno-sanitize=all)
endforeach()
