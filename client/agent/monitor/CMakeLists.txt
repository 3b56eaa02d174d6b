add_library(baton_agent_monitor STATIC web.c)
target_include_directories(baton_agent_monitor PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent_monitor PUBLIC PkgConfig::MHD)
