baton_module(web SOURCES web.c LINK baton_base)

# The page at /docs is made of the contract, by Python as Debian has it, with python3-yaml.
file(GLOB PAGE_SOURCES CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/openapi/*.py)
set(CONTRACT ${PROJECT_SOURCE_DIR}/openapi/baton.yaml)
set(DOCS ${CMAKE_CURRENT_BINARY_DIR}/docs.html)
add_custom_command(OUTPUT ${DOCS}
    COMMAND /usr/bin/python3 -B ${PROJECT_SOURCE_DIR}/openapi/page.py ${DOCS}
    DEPENDS ${CONTRACT} ${PAGE_SOURCES} VERBATIM)
file(RELATIVE_PATH DOCS_FROM_SOURCES ${PROJECT_SOURCE_DIR} ${DOCS})

# The files are parts of the program: whoever changes one builds web.c again.
file(GLOB_RECURSE WEB_FILES CONFIGURE_DEPENDS *.html assets/*)
set_source_files_properties(web.c PROPERTIES
    OBJECT_DEPENDS "${WEB_FILES};${CONTRACT};${DOCS}"
    COMPILE_DEFINITIONS "BATON_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\";BATON_DOCS_FILE=\"${DOCS_FROM_SOURCES}\"")
