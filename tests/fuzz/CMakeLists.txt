# The main() of the programs that replay a corpus without libFuzzer.
add_library(muster_corpus_replay OBJECT EXCLUDE_FROM_ALL replay.cpp)
target_link_libraries(muster_corpus_replay PRIVATE muster_test_options)

# One fuzz target for each decoder, and one for the node. See tests/CMakeLists.txt.
muster_fuzz(api api_fuzz.cpp LIBS muster_fake_backend)
muster_fuzz(config config_fuzz.cpp LIBS muster_daemon)
muster_fuzz(dns dns_fuzz.cpp LIBS muster_dns resolv)
muster_fuzz(election election_fuzz.cpp LIBS muster_election)
muster_fuzz(endpoint endpoint_fuzz.cpp LIBS muster_swim)
muster_fuzz(locks locks_fuzz.cpp LIBS muster_locks)
muster_fuzz(lzw lzw_fuzz.cpp LIBS muster_swim)
muster_fuzz(node node_fuzz.cpp LIBS muster_node)
muster_fuzz(packet packet_fuzz.cpp LIBS muster_swim)
muster_fuzz(persisted persisted_fuzz.cpp LIBS muster_journal muster_store)
muster_fuzz(ring ring_fuzz.cpp LIBS muster_ring)
muster_fuzz(seal seal_fuzz.cpp LIBS muster_swim)
muster_fuzz(serf serf_fuzz.cpp LIBS muster_cluster)
muster_fuzz(stream stream_fuzz.cpp LIBS muster_swim)
