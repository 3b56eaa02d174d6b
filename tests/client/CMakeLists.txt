foreach(part lib job time firing command agent)
    add_subdirectory(${part})
endforeach()
