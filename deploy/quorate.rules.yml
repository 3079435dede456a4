# Alerts for Prometheus, over what each sidecar serves at :8008/metrics. `job` is the name of the scrape configuration.
# Check it with: promtool check rules quorate.rules.yml
groups:
  - name: quorate
    rules:
      - alert: QuorateSidecarDown
        expr: up{job="quorate"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The sidecar at {{ $labels.instance }} cannot be asked"
          action: "See `systemctl status quorate` and `journalctl -u quorate` there. Without its sidecar a node neither votes nor fences."

      - alert: QuorateNoPrimary
        expr: max by (cluster) (quorate_primary) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.cluster }} takes writes"
          action: "`quorate status` says who is missing and what would be enough."

      - alert: QuorateTwoPrimaries
        expr: sum by (cluster) (quorate_primary) > 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "More than one node of {{ $labels.cluster }} says that it takes writes"
          action: "Only one of them has a quorum: writes to the other are not acknowledged, but reads from it may be old. See whether it is cut off from the others."

      - alert: QuoratePolicyNotSatisfied
        expr: min by (cluster) (quorate_policy_satisfied) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Commits of {{ $labels.cluster }} wait: those who stream are no quorum"
          action: "Start the missing followers; `quorate status` names them."

      - alert: QuorateNoFailureTolerated
        expr: min by (cluster) (quorate_failures_tolerated) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The next failure stops {{ $labels.cluster }}"
          action: "Bring back the node that is missing or behind, or add one."

      - alert: QuorateMemberUnreachable
        expr: min by (cluster, member) (quorate_member_reachable) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.cluster }} is not heard by at least one other node"
          action: "If only some do not hear it, look at the network between them."

      - alert: QuorateMemberLags
        expr: max by (cluster, member) (quorate_member_lag_bytes) > 67108864
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.cluster }} lacks {{ $value | humanize1024 }}B of the leader's log"
          action: "Look at its disk and at the network; a follower that is behind helps no commit."

      - alert: QuorateSlowFailoverExpected
        expr: max by (cluster) (quorate_expected_failover_seconds) > 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A failover of {{ $labels.cluster }} would take about {{ $value | humanizeDuration }}"
          action: "The standby that would be elected is behind in replay; `quorate status` names it. Check its disk, its CPU, and queries that conflict with recovery."

      - alert: QuorateDiskFillsUp
        expr: quorate_free_bytes < 1073741824 or predict_linear(quorate_free_bytes[1h], 14400) < 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.node }} of {{ $labels.cluster }} will soon be full"
          action: "Make it larger, or remove data: at 32 MB the node is no spare any more, and a leader hands over."

      - alert: QuorateMemberDoesNotVote
        expr: min by (cluster, member) (quorate_member_voter) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.cluster }} does not vote"
          action: "`quorate status` says why: lost data, another incarnation, or a restored snapshot."

      - alert: QuorateElectionsRepeat
        expr: sum by (cluster) (increase(quorate_elections_total{result="begun"}[1h])) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} elections were begun in {{ $labels.cluster }} within an hour"
          action: "Each may restart a healthy leader. The log lines `suspected` and `recruiting` say why; a loaded machine wants a longer timings.detect."

      - alert: QuorateSidecarStuck
        expr: quorate_loop_fresh == 0 or histogram_quantile(0.99, rate(quorate_promise_fsync_seconds_bucket[15m])) > 0.25
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The sidecar of {{ $labels.node }} of {{ $labels.cluster }} does not turn, or its disk takes very long"
          action: "A promise must be on disk within a quarter of timings.detect, or the node fences itself. Look at the disk of data_dir."
