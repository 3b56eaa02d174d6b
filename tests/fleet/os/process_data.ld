/* Gathers the program's static variables, of which each simulated process has a copy. The log queue is large, and never used.
 * Variables that are initialised with an address stay shared: the sanitizers keep large tables among them, and the program has none. */
SECTIONS
{
    process_data : { EXCLUDE_FILE(*log_queue.c.o) *(.data .bss) . = ALIGN(8); }
}
