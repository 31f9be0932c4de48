# Leader election: voters, terms and leases (docs/internals/election.md). Pure.
add_library(muster_election STATIC
    absent_voters.cpp
    annex.cpp
    annex_transfer.cpp
    ballot.cpp
    bootstrap.cpp
    campaign.cpp
    election.cpp
    field_codec.cpp
    gossip_hints.cpp
    handover.cpp
    hard_state.cpp
    leader_lease.cpp
    leader_lookup.cpp
    mailbox.cpp
    messages.cpp
    once.cpp
    reconfigurator.cpp
    record.cpp
    short_name.cpp
    standbys.cpp
    status_report.cpp
    unfenced_commands.cpp
    voter_change.cpp
    write_gate.cpp)
target_link_libraries(muster_election PUBLIC muster_swim)
