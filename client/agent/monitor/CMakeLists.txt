add_library(baton_agent_monitor STATIC log.c web.c)
target_include_directories(baton_agent_monitor PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent_monitor PUBLIC baton_common baton_output PkgConfig::MHD)
