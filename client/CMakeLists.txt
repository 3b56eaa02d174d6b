# The agent's side. It shares nothing with the server but the contract.
foreach(part lib job common command agent)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
        add_subdirectory(${part})
    endif()
endforeach()
