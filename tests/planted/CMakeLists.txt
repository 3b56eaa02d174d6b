# That each known mistake can still be planted; whether the tests find them is up to run.sh, which takes longer.
set(raft_headers $<TARGET_PROPERTY:libraft,INTERFACE_INCLUDE_DIRECTORIES>)
add_test(NAME planted_mistakes_apply COMMAND_EXPAND_LISTS
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/plant.py --check ${CMAKE_C_COMPILER} -std=gnu11 -D_GNU_SOURCE
            -Wall -Wextra $<$<BOOL:${BATON_WERROR}>:-Werror> -Wshadow -I${PROJECT_SOURCE_DIR}/client
            -I${PROJECT_BINARY_DIR}/server/codec/wire "$<$<BOOL:${raft_headers}>:-I$<JOIN:${raft_headers},;-I>>")
set_tests_properties(planted_mistakes_apply PROPERTIES LABELS planted TIMEOUT 600)
