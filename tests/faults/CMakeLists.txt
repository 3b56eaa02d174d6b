# Preloaded into a real batond by tests/e2e/test_faults.py.
add_library(disk_faults MODULE disk_faults.c)
target_compile_options(disk_faults PRIVATE -fno-sanitize=all)
target_link_options(disk_faults PRIVATE -fno-sanitize=all)

# Preloaded into a real baton by tests/e2e/test_client_keys.py.
add_library(random_faults MODULE random_faults.c)
target_compile_options(random_faults PRIVATE -fno-sanitize=all)
target_link_options(random_faults PRIVATE -fno-sanitize=all)

# Preloaded into a real batond by tests/e2e/test_reload.py.
add_library(open_faults MODULE open_faults.c)
target_compile_options(open_faults PRIVATE -fno-sanitize=all)
target_link_options(open_faults PRIVATE -fno-sanitize=all)

# Preloaded into a real batond by tests/e2e/test_bounds.py.
add_library(small_buffers MODULE small_buffers.c)
target_compile_options(small_buffers PRIVATE -fno-sanitize=all)
target_link_options(small_buffers PRIVATE -fno-sanitize=all)
