# What tests/bench/run.sh measures with. Who only builds baton has no nghttp2 (tests/deps.sh brings it), and needs none of this.
pkg_check_modules(NGHTTP2 QUIET IMPORTED_TARGET libnghttp2)
if(NOT NGHTTP2_FOUND)
    return()
endif()

add_library(bench_samples STATIC samples.c)
target_link_libraries(bench_samples PUBLIC baton_base)

add_executable(bench_load load.c speak_grpc.c speak_http.c speak_redis.c speak_zookeeper.c)
target_link_libraries(bench_load PRIVATE bench_samples PkgConfig::GNUTLS PkgConfig::NGHTTP2)
add_executable(bench_storm storm.c)
target_link_libraries(bench_storm PRIVATE bench_samples PkgConfig::GNUTLS)
add_executable(bench_disk disk.c)
target_link_libraries(bench_disk PRIVATE bench_samples)
add_executable(bench_empty empty.c)
target_link_libraries(bench_empty PRIVATE bench_samples PkgConfig::MHD)
add_executable(bench_witness witness.c)
target_link_libraries(bench_witness PRIVATE baton_base)
add_executable(bench_guarded calls/guarded.c)
target_link_libraries(bench_guarded PRIVATE baton_lib)

add_custom_target(bench DEPENDS bench_guarded bench_load bench_storm bench_disk bench_empty bench_witness baton batond test_core_memory)
