foreach(part lib job time command agent)
    add_subdirectory(${part})
endforeach()
