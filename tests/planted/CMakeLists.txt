# That each known mistake can still be planted; whether the tests find them is up to run.sh, which takes longer.
add_test(NAME planted_mistakes_apply
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/plant.py --check ${CMAKE_C_COMPILER} -std=gnu11 -D_GNU_SOURCE
            -Wall -Wextra -Werror -Wshadow -I${PROJECT_SOURCE_DIR}/client -I${PROJECT_BINARY_DIR}/server/codec/wire)
set_tests_properties(planted_mistakes_apply PROPERTIES LABELS planted TIMEOUT 600)
