add_library(peer_test_world STATIC member.c uv_world.c world.c)
target_include_directories(peer_test_world PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(peer_test_world PUBLIC baton_peer test_ports PkgConfig::CMOCKA)

foreach(concern asking hints hostile key network_tls network_uv queue stream stream_uv strangers)
    baton_test(test_peer_${concern} SOURCES test_${concern}.c LINK peer_test_world LABELS peer)
endforeach()
target_compile_definitions(test_peer_network_tls PRIVATE MAKE_CERTS="${PROJECT_SOURCE_DIR}/deploy/make-certs.sh")
