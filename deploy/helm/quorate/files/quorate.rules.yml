# Prometheus alerting rules for the metrics that each sidecar serves at :8008/metrics. `job` must match your scrape configuration.
# Validate with: promtool check rules quorate.rules.yml
groups:
  - name: quorate
    rules:
      - alert: QuorateSidecarDown
        expr: up{job="quorate"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Sidecar {{ $labels.instance }} is unreachable"
          action: "Check `systemctl status quorate` and `journalctl -u quorate` on that host. PostgreSQL may still be serving, but the node cannot vote in elections, and nothing restarts its server."

      - alert: QuorateSidecarRestarted
        expr: increase(quorate_sidecar_restarts_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The sidecar of {{ $labels.node }} in cluster {{ $labels.cluster }} crashed or hung, and was restarted inside its container"
          action: "Find the cause in the container's log, before the line `restarting the sidecar`. Exit code 137 after no other message usually means that the container ran out of memory."

      - alert: QuoratePrimaryUnsupervised
        expr: max by (cluster) (quorate_primary_unsupervised) == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The primary of cluster {{ $labels.cluster }} runs without its sidecar, and is replaced after five minutes if the other nodes can elect"
          action: "Run `quorate status` for the node, and start its sidecar. Until then, switchovers, changes and the limits on its WAL do not work."

      - alert: QuorateNoPrimary
        expr: max by (cluster) (quorate_primary) == 0 unless max by (cluster) (quorate_primary_unsupervised) == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Cluster {{ $labels.cluster }} has no primary that accepts writes"
          action: "Run `quorate status` to see which nodes are down and which are needed for a quorum."

      - alert: QuoratePrimaryUnusable
        expr: quorate_problem{code=~"cannot_connect|cannot_flush"} == 1 and on (cluster, node) quorate_primary == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The primary {{ $labels.node }} of cluster {{ $labels.cluster }} hangs ({{ $labels.code }}), and has not been replaced"
          action: "Run `quorate status` for the cause. If another node is healthy, run `quorate failover`."

      - alert: QuorateTwoPrimaries
        expr: sum by (cluster) (quorate_primary) > 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "More than one node of cluster {{ $labels.cluster }} reports that it is the primary"
          action: "Only one of them has a quorum. Writes to the other are not acknowledged, but reads from it may be stale. Check for a network partition."

      - alert: QuorateCommitsDiscarded
        expr: max by (cluster) (quorate_commits_discarded) == 1
        labels: { severity: critical }
        annotations:
          summary: "Cluster {{ $labels.cluster }} has continued without commits that one of its nodes still has"
          action: "Run `quorate status` for the node and the directory. Recover the commits before you delete anything."

      - alert: QuoratePolicyNotSatisfied
        expr: min by (cluster) (quorate_policy_satisfied) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Commits in cluster {{ $labels.cluster }} are blocked: too few standbys are streaming for a quorum"
          action: "Start the missing followers; `quorate status` lists them."

      - alert: QuorateDegraded
        expr: max by (cluster) (quorate_degraded) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} is degraded"
          action: "Run `quorate status` for the reason and the next step. After maintenance, run `quorate resume`."

      - alert: QuorateNodeProblem
        expr: quorate_problem{level="problem"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} of cluster {{ $labels.cluster }} reports the problem {{ $labels.code }}"
          action: "Run `quorate status` for the details and the fix."

      - alert: QuorateNodeUnfit
        expr: quorate_takeover_state{state="unfit"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "With node {{ $labels.node }} as leader, cluster {{ $labels.cluster }} risks corruption, errors or a lost replication slot"
          action: "Run `quorate status` for what the node lacks. Do not switch over to it."

      - alert: QuorateFailoverOccurred
        expr: min by (cluster) (min_over_time(quorate_failover_age_seconds[10m])) < 300
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} has had an unplanned leader election"
          action: "Run `quorate history` for the cause and the downtime. This alert ends after 15 minutes."

      - alert: QuorateNoFailureTolerated
        expr: min by (cluster) (quorate_failures_tolerated) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} cannot tolerate another node failure"
          action: "Restore the node that is down, lagging or unfit, or add a node. If elections are paused, run `quorate resume`."

      - alert: QuorateMemberUnreachable
        expr: min by (cluster, member) (quorate_member_reachable) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.member }} of cluster {{ $labels.cluster }} is unreachable from at least one other node"
          action: "If it is unreachable from only some nodes, check the network between them."

      - alert: QuorateMemberLags
        expr: max by (cluster, member) (quorate_member_lag_bytes) > 67108864
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.member }} of cluster {{ $labels.cluster }} has a replication lag of {{ $value | humanize1024 }}B"
          action: "Check its disk and the network. A lagging follower does not help to acknowledge commits."

      - alert: QuorateReplayStale
        expr: quorate_replay_staleness_seconds > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Reads on node {{ $labels.node }} of cluster {{ $labels.cluster }} are stale by {{ $value | humanizeDuration }}"
          action: "Check whether replay is paused, or waits for a conflicting query (max_standby_streaming_delay) or the disk."

      - alert: QuorateSlowFailoverExpected
        expr: max by (cluster) (quorate_expected_failover_seconds) > 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A failover of cluster {{ $labels.cluster }} would take about {{ $value | humanizeDuration }}"
          action: "The standby that would be elected has replay lag; `quorate status` identifies it. Check its disk, its CPU, and queries that conflict with recovery."

      - alert: QuorateDiskFillsUp
        # A slow trend must hold in two consecutive periods, so that one bulk load does not count.
        expr: |-
          quorate_free_bytes < 1073741824
          or predict_linear(quorate_free_bytes[4m], 1800) < 0
          or (predict_linear(quorate_free_bytes[20m], 14400) < 0
            and predict_linear(quorate_free_bytes[20m] offset 20m, 15600) < 0)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} of cluster {{ $labels.cluster }} is running out of disk space"
          action: "Enlarge the disk or remove data. With 32 MB free, the node no longer counts toward fault tolerance, and a leader switches over."

      - alert: QuoratePoolerUnreachable
        expr: max by (cluster) (quorate_problem{code=~"kubernetes_poolers?_unreachable"}) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The leader of cluster {{ $labels.cluster }} cannot connect to a pooler that Kubernetes considers ready"
          action: "Run `quorate status` for the pods. Check the network between them and the leader, and their NetworkPolicy."

      - alert: QuorateWraparoundApproaching
        expr: max by (cluster) (quorate_problem{code="wraparound_approaching"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "VACUUM is falling behind the use of transaction or multixact IDs in cluster {{ $labels.cluster }}"
          action: "Run `quorate status` for the database, and the transaction or replication slot that holds VACUUM back."

      - alert: QuorateWraparoundImminent
        expr: min by (cluster, kind) (quorate_wraparound_ids_left) < 200000000
        labels: { severity: critical }
        annotations:
          summary: "Cluster {{ $labels.cluster }} refuses writes after {{ $value | humanize }} more {{ $labels.kind }} IDs"
          action: "Run `quorate status`, end what holds VACUUM back, and vacuum the named database. A failover does not help."

      - alert: QuorateCapacityLow
        expr: quorate_capacity_used / quorate_capacity_limit >= 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} of cluster {{ $labels.cluster }} needs {{ $value | humanizePercentage }} of {{ $labels.parameter }}"
          action: "Run `quorate status` for the main user. Reduce the use, or raise the parameter."

      - alert: QuorateCertificateRenewalDue
        expr: |-
          quorate_certificate_expiry_timestamp_seconds - time()
          < clamp_max(quorate_certificate_lifetime_seconds / 4, 30 * 86400)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.certificate }} certificate of node {{ $labels.node }} in cluster {{ $labels.cluster }} is due for renewal"
          action: "Run `quorate status` for the date and the next step. A renewal needs no restart."

      - alert: QuorateCertificateExpiring
        expr: |-
          quorate_certificate_expiry_timestamp_seconds - time()
          < clamp_max(quorate_certificate_lifetime_seconds / 10, 7 * 86400)
        labels: { severity: critical }
        annotations:
          summary: "The {{ $labels.certificate }} certificate of node {{ $labels.node }} in cluster {{ $labels.cluster }} is about to expire, or has expired"
          action: "Renew it now. After the expiry, new connections fail, and a sidecar that restarts cannot rejoin."

      - alert: QuorateCertificateRenewalFails
        expr: quorate_problem{code="certificate_renewal_failed"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} of cluster {{ $labels.cluster }} cannot renew its certificate"
          action: "Run `quorate status` for the cause. The current certificate stays in use until it expires."

      - alert: QuoratePoolerCertificate
        expr: max by (cluster, code) (quorate_pooler_problem{code=~"certificate_.*"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of a pooler of cluster {{ $labels.cluster }} needs attention: {{ $labels.code }}"
          action: "Run `quorate status` for the pooler and the cause. With an expired certificate, it cannot follow a leader change."

      - alert: QuorateMemberDoesNotVote
        expr: min by (cluster, member) (quorate_member_voter) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.member }} of cluster {{ $labels.cluster }} cannot vote in elections"
          action: "Run `quorate status` for the reason: the node lost data, was wiped, or was restored from a snapshot."

      - alert: QuorateElectionsRepeat
        expr: round(sum by (cluster) (increase(quorate_elections_total{result="begun",cause!="requested"}[1h]))) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} unplanned elections were started in cluster {{ $labels.cluster }} in the last hour"
          action: "Each election can restart a healthy primary. The log events `suspected` and `recruiting` give the cause. On heavily loaded hosts, increase timings.detect."

      - alert: QuorateSidecarStuck
        expr: quorate_loop_fresh == 0 or histogram_quantile(0.99, rate(quorate_promise_fsync_seconds_bucket[15m])) > 0.25
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The sidecar of node {{ $labels.node }} in cluster {{ $labels.cluster }} is unresponsive or has high fsync latency"
          action: "A slow state file write delays elections, and can cost a leader its lease. Check the disk of data_dir."

      - alert: QuorateBackupOverdue
        expr: min by (cluster, repo) (quorate_backup_overdue) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A base backup of cluster {{ $labels.cluster }} is overdue"
          action: "Run `quorate status` for the cause, the age of the last good backup and the recoverable time range."

      - alert: QuorateBackupFailing
        expr: quorate_backup_failing == 1 or quorate_backup_repository_up == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} of cluster {{ $labels.cluster }} could not take a backup or read the backup repository"
          action: "Run `quorate status` for the tool's error. After fixing it, `quorate backup now` retries at once."

      - alert: QuorateBackupVerificationOverdue
        expr: min by (cluster, repo) (quorate_backup_verification_overdue) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A scheduled test restore of cluster {{ $labels.cluster }} is overdue"
          action: "Run `quorate status` for the cause and the last verified backup. After fixing it, run `quorate backup verify`."

      - alert: QuorateBackupVerificationFailed
        expr: quorate_backup_verification_failed == 1
        labels: { severity: critical }
        annotations:
          summary: "A test restore of cluster {{ $labels.cluster }} failed on node {{ $labels.node }}"
          action: "Run `quorate status` for the failed check, then `quorate backup now --type full` and `quorate backup verify`."
