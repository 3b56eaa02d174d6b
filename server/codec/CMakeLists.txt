# The .proto files are compiled into the build directory; nothing generated is kept in the repository.
set(WIRE_DIR ${CMAKE_CURRENT_BINARY_DIR}/wire)
set(WIRE_SOURCES)
set(WIRE_HEADERS)
foreach(name command entry fleet frame snapshot timetable)
    list(APPEND WIRE_SOURCES ${WIRE_DIR}/codec/${name}.pb-c.c)
    list(APPEND WIRE_HEADERS ${WIRE_DIR}/codec/${name}.pb-c.h)
endforeach()
add_custom_command(
    OUTPUT ${WIRE_SOURCES} ${WIRE_HEADERS}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${WIRE_DIR}
    COMMAND ${PROTOC_C} --proto_path=${PROJECT_SOURCE_DIR}/server --c_out=${WIRE_DIR} codec/command.proto codec/entry.proto
            codec/fleet.proto codec/frame.proto codec/snapshot.proto codec/timetable.proto
    DEPENDS command.proto entry.proto fleet.proto frame.proto snapshot.proto timetable.proto
    COMMENT "Compiling the .proto files"
    VERBATIM)

baton_module(codec
    SOURCES backup.c command_layouts.c copy.c entry.c field_rules.c frame.c frame_health.c frame_operations.c frame_raft.c
            layout_decode.c layout_encode.c outcome_layouts.c outcome_rules.c part_layouts.c snapshot_decoder.c
            snapshot_encoder.c snapshot_layouts.c wire.c ${WIRE_SOURCES} ${WIRE_HEADERS}
    LINK baton_core baton_base PkgConfig::PROTOBUF_C)
target_include_directories(baton_codec SYSTEM PRIVATE ${WIRE_DIR})
target_link_libraries(baton_codec PRIVATE baton_backup)
