add_library(codec_test_support OBJECT assert.c assert_firings.c assert_frame.c sample.c sample_firings.c sample_newer.c
                                      sample_random.c)
target_link_libraries(codec_test_support PUBLIC baton_codec PkgConfig::CMOCKA)
target_compile_definitions(codec_test_support PUBLIC GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/golden/codec")
add_library(codec_test_fixture OBJECT fixture.c)
target_link_libraries(codec_test_fixture PRIVATE codec_test_support)

# codec_test(NAME): one file of tests, with the values and assertions that all of them share.
function(codec_test name)
    baton_test(test_codec_${name} SOURCES test_${name}.c LINK codec_test_support)
endfunction()

foreach(of_frames batch command firings fleet frame groups handshake holders operations permit rolling waiting)
    codec_test(${of_frames})
    target_link_libraries(test_codec_${of_frames} PRIVATE codec_test_fixture)
endforeach()
codec_test(entry)
foreach(of_snapshots snapshot snapshot_firings snapshot_groups)
    codec_test(${of_snapshots})
    target_sources(test_codec_${of_snapshots} PRIVATE chunks.c fake_table.c)
endforeach()
codec_test(snapshot_table)
codec_test(backup)
