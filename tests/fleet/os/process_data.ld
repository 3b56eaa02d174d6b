/* Gathers the program's static variables, of which each simulated process has a copy. The log queue is large, and never used.
 * Variables that are initialised with an address stay shared: the sanitizers keep large tables among them, and the program has none.
 *
 * The coverage build has a section for each variable, so that all processes can share gcov's counters. */
SECTIONS
{
    .bss.gcov : { *(.bss.__gcov*) }
    .data.rel : { *(.data.rel .data.rel.*) }
    process_data : { EXCLUDE_FILE(*log_queue.c.o) *(.data .data.* .bss .bss.*) . = ALIGN(8); }
}
