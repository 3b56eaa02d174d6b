/* reboot_lock: FleetLock is a third-party protocol for coordinating reboots (api/fleetlock.c). Before a machine
 * reboots, it locks a schedule whose id has this prefix. */
#ifndef BATON_CORE_REBOOT_LOCK_H
#define BATON_CORE_REBOOT_LOCK_H

#define REBOOT_LOCK_PREFIX "reboot."

#endif
