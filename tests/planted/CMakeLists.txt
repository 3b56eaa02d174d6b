# That each known mistake can still be planted; whether the tests find them is up to run.sh, which takes longer.
# add_test passes an expression with an empty value as an empty argument, which the compiler rejects. So none of these can be empty.
set(headers ${PROJECT_SOURCE_DIR}/client ${PROJECT_BINARY_DIR}/server/codec/wire $<TARGET_PROPERTY:libraft,INTERFACE_INCLUDE_DIRECTORIES>)
add_test(NAME planted_mistakes_apply COMMAND_EXPAND_LISTS
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/plant.py --check ${CMAKE_C_COMPILER} -std=gnu23 -D_GNU_SOURCE
            -Wall -Wextra $<IF:$<BOOL:${BATON_WERROR}>,-Werror,-Wno-error> -Wshadow "-I$<JOIN:${headers},;-I>")
set_tests_properties(planted_mistakes_apply PROPERTIES LABELS "planted;long" TIMEOUT 600)
