baton_skip_coverage()

# The model's own library sees no header of the server: it has no include path to them.
add_library(contract_model STATIC contract_model.c contract_model_acquire.c contract_model_commands.c
                                  contract_model_declarers.c contract_model_downtime.c contract_model_fleet.c
                                  contract_model_instant.c contract_model_ledger.c contract_model_members.c
                                  contract_model_parents.c contract_model_turns.c contract_model_verbs.c
                                  contract_model_halts.c contract_model_phases.c contract_model_reboots.c contract_model_rollout.c contract_model_stages.c
                                  contract_model_restores.c contract_model_sides.c contract_model_tick.c contract_model_timetable.c contract_model_views.c)

add_library(contract_driver STATIC contract_show.c contract_show_firings.c contract_shown.c contract_shown_step.c
                                   contract_core.c contract_core_command.c contract_core_firings.c contract_core_look.c
                                   contract_core_show.c contract_draw.c contract_draw_dispute.c contract_draw_firings.c
                                   contract_core_fleet.c contract_draw_fleet.c contract_show_fleet.c
                                   contract_core_rolling.c contract_draw_rolling.c contract_show_rolling.c contract_promise.c
                                   contract_draw_rounds.c contract_run.c contract_shrink.c contract_tally.c)
target_link_libraries(contract_driver PUBLIC contract_model baton_core)

add_executable(contract main.c)
target_link_libraries(contract PRIVATE contract_driver)

# Half a million steps with the newest feature version, or 200,000 with sanitizers. tests/full.sh runs fresh seeds.
baton_add_test(contract_short COMMAND contract --seed 1 --seeds 2 --steps 20000)
baton_add_test(contract_long COMMAND contract --seed 3 --seeds 8 --steps 20000 LABELS long)
if(NOT BATON_SANITIZE)
    baton_add_test(contract_fixed COMMAND contract --seed 11 --seeds 15 --steps 20000 LABELS long)
endif()
# A late success of a firing without a record, while a trigger that joined it has an unconfirmed grant.
baton_add_test(contract_seed_927700124592 COMMAND contract --seed 927700124592 --seeds 1 --steps 2000)
baton_add_test(contract_rolling_short COMMAND contract --rolling --seed 11 --seeds 1 --steps 10000)
baton_add_test(contract_rolling COMMAND contract --rolling --seed 12 --seeds 10 --steps 10000 LABELS long)
# The floor, which is the last release's feature version. tests/replay checks the older ones.
baton_add_test(contract_floor COMMAND contract --seed 1 --seeds 10 --steps 20000 --rules 12 LABELS long)
baton_add_test(contract_rolling_floor COMMAND contract --rolling --seed 12 --seeds 10 --steps 10000 --rules 12 LABELS long)

baton_test(test_contract_shrink SOURCES test_contract_shrink.c LINK contract_driver PkgConfig::CMOCKA LABELS contract)
target_link_options(test_contract_shrink PRIVATE -Wl,--wrap=lock_table_apply)
