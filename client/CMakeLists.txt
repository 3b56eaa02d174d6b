# Tokens and bundles use either TLS library: GnuTLS like the server, unless only OpenSSL is there or is linked in anyway.
if(BATON_STATIC)
    pkg_search_module(CRYPTO REQUIRED IMPORTED_TARGET libcrypto>=1.1.1)
else()
    pkg_search_module(CRYPTO REQUIRED IMPORTED_TARGET gnutls>=3.7 libcrypto>=1.1.1)
endif()

include(CheckSymbolExists)
check_symbol_exists(__GLIBC__ limits.h HAS_GLIBC)
if(NOT HAS_GLIBC)
    add_compile_options(-include${CMAKE_CURRENT_SOURCE_DIR}/base/gnu_basename.h)
endif()

foreach(part lib shared base run agent notify cli)
    add_subdirectory(${part})
endforeach()
