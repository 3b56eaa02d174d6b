# What CPack's DEB generator wants to know.
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_PACKAGE_SOURCE baton)
set(CPACK_DEBIAN_PACKAGE_RELEASE ${BATON_PACKAGE_RELEASE})
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)

# control_file(PACKAGE NAME TEXT). Control files get their modes here, because CPack's strict permissions would make `triggers` executable.
function(control_file package name text)
    string(TOUPPER ${package} upper)
    set(path ${CMAKE_CURRENT_BINARY_DIR}/${package}/${name})
    file(WRITE ${path} "${text}\n")
    file(CHMOD ${path} PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
    set(CPACK_DEBIAN_${upper}_PACKAGE_CONTROL_EXTRA ${CPACK_DEBIAN_${upper}_PACKAGE_CONTROL_EXTRA} ${path} PARENT_SCOPE)
endfunction()

set(CPACK_DEBIAN_BATOND_PACKAGE_NAME batond)
set(CPACK_DEBIAN_BATOND_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_BATOND_PACKAGE_DEPENDS "passwd | systemd, tzdata")
set(CPACK_DEBIAN_BATOND_PACKAGE_RECOMMENDS baton)
set(CPACK_DEBIAN_BATOND_DESCRIPTION
    "lock service that gives each firing of a job to one node
A small, durable lock service over HTTP and JSON, replicated by Raft over
three or more nodes. Every machine may have the same timer: each asks baton
first, and only the one that gets the lock runs.
.
This package has the server.")
control_file(batond conffiles /etc/baton/batond.env)

set(CPACK_DEBIAN_BATON_PACKAGE_NAME baton)
set(CPACK_DEBIAN_BATON_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_BATON_PACKAGE_DEPENDS "passwd | systemd")
set(CPACK_DEBIAN_BATON_PACKAGE_RECOMMENDS tzdata)
set(CPACK_DEBIAN_BATON_PACKAGE_SUGGESTS "bash-completion, batond, curl")
set(CPACK_DEBIAN_BATON_DESCRIPTION
    "runs jobs of many hosts on one of them, under the locks of batond
Runs a command while it holds a lock, and never beyond it: from cron, from a
timer, or by a timetable of its own. Also shows and changes what the lock
service knows.")

foreach(package batond baton)
    string(TOUPPER ${package} upper)
    foreach(script postinst prerm postrm)
        configure_file(debian/${package}.${script} ${package}/${script} COPYONLY
                       FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
        list(APPEND CPACK_DEBIAN_${upper}_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_BINARY_DIR}/${package}/${script})
    endforeach()
endforeach()

set(CPACK_DEBIAN_LIBBATON0_PACKAGE_NAME libbaton0)
set(CPACK_DEBIAN_LIBBATON0_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_LIBBATON0_DESCRIPTION
    "locks of batond for programs in C and C++ (shared library)
Asks the lock service for a lock before a job, and keeps it while the job
runs.")
control_file(libbaton0 shlibs "libbaton 0 libbaton0 (>= ${PROJECT_VERSION})")
control_file(libbaton0 triggers "activate-noawait ldconfig")

set(CPACK_DEBIAN_LIBBATON_PACKAGE_NAME libbaton-dev)
set(CPACK_DEBIAN_LIBBATON_PACKAGE_SECTION libdevel)
# The archive wants the other two, and so does `pkg-config` even where the shared library is taken.
set(CPACK_DEBIAN_LIBBATON_PACKAGE_DEPENDS
    "libbaton0 (= ${PROJECT_VERSION}-${BATON_PACKAGE_RELEASE}), libcurl4-gnutls-dev, libjansson-dev")
set(CPACK_DEBIAN_LIBBATON_DESCRIPTION
    "locks of batond for programs in C and C++ (development files)
Asks the lock service for a lock before a job, and keeps it while the job
runs. This package has the headers, a static library, and what pkg-config and
CMake need to find them.")
