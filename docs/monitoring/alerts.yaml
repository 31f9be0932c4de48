# Prometheus alert rules for musterd. Add this file to `rule_files`.
#
# The rules assume one `job` per cluster, and that every agent is scraped. See monitor.md in the manual.
groups:
  - name: muster
    rules:
      - alert: MusterAgentDown
        expr: up{job=~".*muster.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "musterd on {{ $labels.instance }} cannot be scraped"
          description: "Prometheus cannot reach the agent's /metrics."
          action: "Run `systemctl status musterd` and `journalctl -u musterd` on the host. If peers list it as alive, check http_addr and the firewall."

      - alert: MusterMembersFailed
        expr: max by (job) (muster_members{status="failed"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} have failed"
          description: "Members stopped responding without leaving."
          action: "Run `muster members --status failed` and `muster explain NAME`, which also says how to remove a host that is gone."

      - alert: MusterHostsAbsent
        # There is one alert for each host, so a silence can name its `member`.
        expr: max by (job, member) (muster_host_absent)
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.member }} of {{ $labels.job }} is absent'
          description: "An invited host has been absent for longer than a reboot takes."
          action: "`muster doctor --all` shows how it went. Follow the remedy that it prints, or silence the alert by its label `member`."

      - alert: MusterMembersMissing
        # Members that are listed as left do not count as missing. The peak is forgotten after an hour,
        # so the last part keeps the alert firing while more members are failed than alive.
        expr: >-
          muster_members{status="alive"} < 0.5 * max_over_time(muster_members{status="alive"}[1h])
          and ignoring (status)
          muster_members{status="alive"} + ignoring (status)
          (muster_members{status="left"} - min_over_time(muster_members{status="left"}[1h]))
          < ignoring (status) 0.5 * max_over_time(muster_members{status="alive"}[1h])
          or muster_members{status="alive"}
          and ignoring (status) muster_members{status="alive"} < ignoring (status) muster_members{status="failed"}
          and on (job, instance) ALERTS{alertname="MusterMembersMissing", alertstate="firing"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has lost more than half of its members"
          description: "The agent sees {{ $value }} alive members, fewer than half of its earlier peak. Removing most hosts also raises this alert."
          action: "If few agents report this, check their network. If all do, look for an outage or partition with `muster doctor`."

      - alert: MusterMemberFlapping
        expr: max by (job) (increase(muster_members_flapped_total[15m])) >= 2
        labels:
          severity: warning
        annotations:
          summary: "Members of {{ $labels.job }} are flapping"
          description: "Members failed and returned repeatedly: {{ $value }} flaps in 15 minutes."
          action: "Find them with `muster history --since 15m`. Check their load and packet loss, and run `muster drain on` there until it is fixed."

      - alert: MusterSuspicionStorm
        expr: >-
          increase(muster_member_changes_total{change="suspect"}[5m])
          > ignoring (change, status) clamp_min(0.5 * muster_members{status="alive"}, 5)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} sees many suspected members"
          description: "{{ $value }} suspicions in 5 minutes, which is many for this cluster."
          action: "`muster history` shows the reporters. If one member is suspected repeatedly, check that member. If one reporter suspects several members, check the reporter. Many reporters indicate packet loss."

      - alert: MusterQuorumLost
        expr: max by (job) (muster_quorum) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has lost its quorum"
          description: "No agent reaches a majority of the voters, so there is no leader."
          action: "Restore the voters that `muster voters list` shows as unreachable. If they are permanently lost, see docs/maintain.md."

      - alert: MusterWithoutQuorum
        expr: (muster_quorum == 0) and on (job) (max by (job) (muster_quorum) == 1)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach a quorum"
          description: "This agent cannot reach a majority of the voters, but others can."
          action: "Run `muster members` and `muster doctor` on the host."

      - alert: MusterNoLeader
        expr: (max by (job) (muster_leader_known) == 0) unless on (job) (max by (job) (muster_quorum) == 0)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no leader"
          description: "No agent knows a leader, although the quorum is not lost."
          action: "`muster leader` gives the reason. Check for voters that have priority 0 or cannot write to their disks."

      - alert: MusterTwoLeaders
        expr: sum by (job) (muster_leader_self) > 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} leaders"
          description: "A leader that was picked without voters (view mode) may just be cut off. Otherwise there are two sets of voters, as can happen after a recovery, or a voter's data directory was copied. Two clusters in one Prometheus job also raise this alert."
          action: "Run `muster leader` on each leader and compare mode, term and voters. If one is in view mode, repair the network. Otherwise stop the work of the one with the lower term."

      - alert: MusterViewDisagreement
        expr: max by (job) (muster_view_fingerprint) != min by (job) (muster_view_fingerprint)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Agents of {{ $labels.job }} have different member lists"
          description: "Member lists differ because of a partition, constant changes, or two clusters in one Prometheus job."
          action: "Compare `muster members` and `muster doctor` on two agents with different muster_view_fingerprint."

      # The threshold is three times beacon_interval. Change them together.
      - alert: MusterFarBehind
        expr: muster_convergence_lag_seconds > 90
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Gossip to {{ $labels.instance }} is {{ $value }} s overdue"
          description: "Gossip has stopped reaching this agent, so its members, events and rings are stale. A restart ends the alert even if the fault remains."
          action: "Run `muster trace` on another agent and `muster doctor` on this one. Check its firewall (UDP 7946) and CPU."

      - alert: MusterRingDisagreement
        expr: max by (job, ring) (muster_ring_fingerprint) != min by (job, ring) (muster_ring_fingerprint)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Agents of {{ $labels.job }} disagree on ring {{ $labels.ring }}"
          description: "Agents return different owners for some keys."
          action: "Run `muster ring status --ring NAME`, and check that the ring's settings are the same everywhere. If all agents agree, look for a partition."

      - alert: MusterServiceDown
        expr: max by (job, service) (muster_service_instances{health="healthy"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Service {{ $labels.service }} of {{ $labels.job }} has no healthy instance"
          description: "No agent sees a healthy instance of a service that was listed in the last 24 hours."
          action: "`muster services NAME` gives each instance's reason. On its host, `muster services --local` shows the check's output."

      - alert: MusterLockLost
        expr: sum by (job, instance) (increase(muster_lock_events_total{event="lost"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A client of {{ $labels.instance }} lost a lock"
          description: "A client lost a lock. A crash of its agent or host does not raise this alert."
          action: "`muster history` on the host names the lock and the reason. A longer TTL survives longer outages."

      - alert: MusterLockRefused
        expr: sum by (job, instance) (increase(muster_lock_failures_total{reason="refused"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Requests about locks or jobs from {{ $labels.instance }} were refused"
          description: "The leader refused a lock or a job, because of a limit or because clocks disagree. A command or a scheduled job did not run."
          action: "`muster doctor` on the host shows the error. Compare `muster locks` with the limits in docs/limits.md."

      - alert: MusterHookStopped
        expr: muster_hook_stopped == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Hook {{ $labels.hook }} on {{ $labels.instance }} is paused"
          description: "The circuit breaker paused a failing hook. Its events stay queued."
          action: "Run `muster hooks status` and fix the command. The hook resumes automatically."

      - alert: MusterHookDeadLetters
        # The last value keeps the alert firing while the agent restarts.
        expr: max by (job, instance, hook) (last_over_time(muster_hook_dead_letters[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Hook {{ $labels.hook }} on {{ $labels.instance }} has {{ $value }} dead letters"
          description: "Events used up their retries."
          action: "Run `muster hooks list --dead`, fix the command, run `muster hooks replay HOOK --all`, then remove the overtaken letters."

      - alert: MusterHookEventsLost
        expr: sum by (job, instance, hook) (increase(muster_hook_events_total{fate="lost"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Hook {{ $labels.hook }} on {{ $labels.instance }} lost {{ $value }} events"
          description: "A full queue dropped events."
          action: "Raise the hook's `concurrency` or `queue`."

      # The manual's hook "absent" is exempt, because its script waits for 15 minutes.
      # So is an agent that has just started, because its events have aged while it was down.
      - alert: MusterHookLate
        expr: muster_hook_oldest_seconds{hook!="absent"} > 300 unless ignoring (hook) muster_uptime_seconds < 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Hook {{ $labels.hook }} on {{ $labels.instance }} is {{ $value }} s behind"
          description: "The hook's oldest queued event is over 5 minutes old. The example hook `absent` is exempt."
          action: "Check `muster hooks status` for slow or failing runs."

      - alert: MusterNotWritable
        expr: muster_writable == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "musterd on {{ $labels.instance }} cannot write its {{ $labels.file }} file"
          description: "Gossip continues, but changes are not saved. Hooks wait while the journal is unwritable."
          action: "`muster info` shows the error. Check for a full, read-only or failed disk."

      - alert: MusterHistoryLost
        expr: increase(muster_journal_lost_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} changes are missing from the history of {{ $labels.instance }}"
          description: "Journal writes did not keep up with changes."
          action: "Check whether the data directory's disk is slow or full."

      - alert: MusterLoopLag
        expr: histogram_quantile(0.99, rate(muster_loop_lag_seconds_bucket[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "musterd on {{ $labels.instance }} has a p99 event loop lag of {{ $value }} s"
          description: "The agent is short of CPU. Peers may suspect it, and it suspects no peers during a stall."
          action: "Check the host's load and the service's CPUQuota and CPUWeight."

      - alert: MusterPacketsUndeciphered
        expr: rate(muster_rejected_total{reason="decrypt"}[5m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} receives packets that it cannot decrypt"
          description: "A sender has a different key or none. It missed a key rotation or is not a member. A check of the UDP port also raises this alert for a few minutes."
          action: "`muster doctor` names the senders. `muster keys status` shows each member's primary key."

      - alert: MusterPacketsRejected
        expr: sum by (job, instance, reason) (rate(muster_rejected_total{reason!="decrypt"}[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} rejects packets: {{ $labels.reason }}"
          description: "The agent discards {{ $value }} invalid packets or queries per second."
          action: "If the reason is filter, the agent's log names the query and its sender: correct or simplify its filters. Otherwise find what else sends to port 7946. The agent's debug log has details."

      - alert: MusterLogLinesDropped
        expr: increase(muster_log_lines_dropped_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} dropped {{ $value }} log lines"
          description: "The log reader is too slow."
          action: "Check journald for a full disk or rate limits."

      - alert: MusterUnhealthy
        expr: muster_health_score >= 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has a health score of {{ $value }}"
          description: "The agent's probes fail or peers suspect it. The fault is probably local."
          action: "Run `muster doctor` on the host. Check its firewall (UDP and TCP 7946) and CPU."
