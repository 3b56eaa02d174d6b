/* curl_options: options newer than libcurl 7.76, the oldest supported version.
 *
 * Option numbers are part of libcurl's ABI. A binary built with old headers therefore uses these options when it runs
 * with a newer library, and an older library rejects them with CURLE_UNKNOWN_OPTION. */
#ifndef BATON_LIB_CURL_OPTIONS_H
#define BATON_LIB_CURL_OPTIONS_H

#include <curl/curl.h>

#if !CURL_AT_LEAST_VERSION(7, 80, 0)
#define CURLOPT_PREREQFUNCTION ((CURLoption)(CURLOPTTYPE_FUNCTIONPOINT + 312))
#define CURLOPT_PREREQDATA     ((CURLoption)(CURLOPTTYPE_OBJECTPOINT + 313))
#define CURL_PREREQFUNC_OK     0
#endif

#if !CURL_AT_LEAST_VERSION(7, 87, 0)
#define CURLOPT_CA_CACHE_TIMEOUT ((CURLoption)(CURLOPTTYPE_LONG + 321))
#define CURLOPT_QUICK_EXIT       ((CURLoption)(CURLOPTTYPE_LONG + 322))
#endif

#if !CURL_AT_LEAST_VERSION(8, 23, 0)
#define CURLMOPT_QUICK_EXIT ((CURLMoption)(CURLOPTTYPE_LONG + 21))
#endif

#endif
