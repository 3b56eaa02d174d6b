/* Gathers the program's static variables, of which each simulated process has a copy. The log queue is large, and never used. */
SECTIONS
{
    process_data : { EXCLUDE_FILE(*log_queue.c.o) *(.data .bss) . = ALIGN(8); }
}
