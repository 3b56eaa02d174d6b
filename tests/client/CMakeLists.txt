foreach(part lib job time firing output command agent notify)
    add_subdirectory(${part})
endforeach()
