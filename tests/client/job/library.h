#ifndef BATON_TESTS_JOB_LIBRARY_H
#define BATON_TESTS_JOB_LIBRARY_H

const char *library_text(void); /* in the library's own memory */

#endif
