baton_add_test(test_compat_judgement COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_judgement.py)
