foreach(part lib job command agent)
    add_subdirectory(${part})
endforeach()
