// Time, as this page shows it. What remains of a lock is counted by the monotonic clock from what the node said remains; no
// wall clock has a part in that. Instants are for people: they are compared with the node's own date.

let offset = null; // the node's wall clock less performance.now()

export function noteDate(date) {
    const wall = Date.parse(date ?? "");
    if (!Number.isNaN(wall)) {
        const found = wall + 500 - performance.now(); // it has whole seconds
        offset = offset === null || Math.abs(found - offset) > 1000 ? found : offset;
    }
}

/** Milliseconds since 1970 by the node's clock. */
export function nodeNow() {
    return offset === null ? Date.now() : performance.now() + offset;
}

/**
 * When a lock ends if nobody renews it, by the monotonic clock. `began`: when it was asked for, so that never more is shown
 * than there is.
 */
export function endOf(lock, began) {
    return lock.remaining_ms === null ? Infinity : began + lock.remaining_ms;
}

const two = (number) => String(number).padStart(2, "0");

/** What remains: 0:07, 12:40, 3:05:00, 6 d 04 h. */
export function countdown(ms) {
    if (ms === Infinity) {
        return "no expiry";
    }
    const seconds = Math.max(0, Math.floor(ms / 1000));
    const minutes = Math.floor(seconds / 60);
    const hours = Math.floor(minutes / 60);
    if (hours >= 48) {
        return `${Math.floor(hours / 24)} d ${two(hours % 24)} h`;
    }
    return hours > 0 ? `${hours}:${two(minutes % 60)}:${two(seconds % 60)}` : `${minutes}:${two(seconds % 60)}`;
}

/** How long something took or takes: 80 ms, 4.2 s, 12 min, 3 h 20 min, 6 d. */
export function duration(ms) {
    if (ms < 1000) {
        return `${Math.round(ms)} ms`;
    }
    if (ms < 60000) {
        return `${(ms / 1000).toFixed(ms < 10000 ? 1 : 0)} s`;
    }
    const minutes = Math.round(ms / 60000);
    if (minutes < 60) {
        return `${minutes} min`;
    }
    if (minutes < 48 * 60) {
        return minutes % 60 === 0 ? `${minutes / 60} h` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
    }
    return `${Math.round(minutes / 60 / 24)} d`;
}

/** "in 12 min", "3 h ago". */
export function fromNow(instant) {
    const ms = Date.parse(instant) - nodeNow();
    const length = Math.abs(ms) < 59500 ? `${Math.round(Math.abs(ms) / 1000)} s` : duration(Math.max(60000, Math.abs(ms)));
    return ms < 0 ? `${length} ago` : `in ${length}`;
}

/** In the reader's time zone, without the date if it is today. The form is the command line's, so that `--firing` accepts it. */
export function moment(instant) {
    const date = new Date(instant);
    const isToday = date.toDateString() === new Date(nodeNow()).toDateString();
    const local = new Date(date.getTime() - date.getTimezoneOffset() * 60000).toISOString();
    return local.slice(isToday ? 11 : 0, 19).replace("T", " ");
}

const ZONED = new Intl.DateTimeFormat([], {
    year: "numeric", month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", hourCycle: "h23", timeZoneName: "short",
});

/** With the year and the reader's time zone, for the start or end of a pause, which may have been set in another zone. */
export const zonedMoment = (instant) => ZONED.format(new Date(instant));
