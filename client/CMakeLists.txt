# The agent's side. It shares nothing with the server but the contract.
foreach(part lib job time crontab firing common command agent baton)
    add_subdirectory(${part})
endforeach()
