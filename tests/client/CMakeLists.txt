foreach(part lib job time firing spec output command agent notify)
    add_subdirectory(${part})
endforeach()
