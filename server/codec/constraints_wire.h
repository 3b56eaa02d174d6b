/* constraints_wire: constraints, the leader's facts about parents, halts and rests as messages. Private to codec; the conventions
 * are those of timetable_wire.h. */
#ifndef BATON_CODEC_CONSTRAINTS_WIRE_H
#define BATON_CODEC_CONSTRAINTS_WIRE_H

#include "codec/timetable_wire.h"

Wire__Constraints *constraints_to_wire(const struct constraints *constraints, bool is_present, Wire__Constraints *wire);
struct constraints constraints_from_wire(struct wire_reader *reader, const Wire__Constraints *wire);
bool constraints_are_valid(const struct constraints *constraints); /* only the names; the table checks the rest */

Wire__ParentFacts *parent_facts_to_wire(const struct parent_facts *facts, Wire__ParentFacts *wire);
struct parent_facts parent_facts_from_wire(struct wire_reader *reader, const Wire__ParentFacts *wire);
bool parent_facts_are_valid(const struct parent_facts *facts);

struct rolling_wire {
    Wire__RollingImage image;
    Wire__Constraints constraints;
};
Wire__RollingImage *rolling_to_wire(const struct rolling_image *image, struct rolling_wire *parts);
struct rolling_image rolling_from_wire(struct wire_reader *reader, const Wire__RollingImage *wire); /* validates */

#endif
