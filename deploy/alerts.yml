# Alerts for Prometheus. They expect the job of the members to be called "stele", as in prometheus.yml.
# They tell clusters apart by the labels `cluster` and, if the targets have it, `namespace`: see docs/METRICS.md#alerts.
# `runbook_url` is a path in this repository: put in front of it the address at which your team reads these pages.

groups:
  - name: stele
    rules:
      # An observer may reach members that do not reach each other, so observers count only if no member is scraped.
      - alert: SteleNoQuorum
        expr: >-
          (
            max by (namespace, cluster) (stele_quorum unless stele_epoch < 0)
            or max by (namespace, cluster) (stele_quorum)
          ) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster {{ $labels.cluster }} has no quorum
          description: No majority of the members hear each other. Writes end unknown, and reads are unavailable.
          runbook_url: docs/RUNBOOK.md#no-quorum

      # Three cases: the targets of a namespace are down or have vanished; those of one cluster among several are down;
      # there is no target at all. `up` names no cluster, so the second case goes by the earlier scrapes of a target.
      - alert: SteleNoMember
        expr: >-
          group by (job, namespace) (last_over_time(up{job="stele"}[1d]) unless on (job, namespace) up == 1)
          or group by (job, namespace) (
            (last_over_time(stele_quorum{job="stele"}[1d]) and on (job, namespace, instance) up == 0)
            unless on (namespace, cluster) (last_over_time(stele_quorum[1d]) and on (job, namespace, instance) up == 1)
          )
          or on (job) (absent(up{job="stele"}) unless on () {__name__=~"stele_.+", __name__!="stele_backup_timestamp_seconds"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No member can be scraped
          description: All members of a cluster are down or deleted, or Prometheus cannot reach them.
          runbook_url: docs/RUNBOOK.md#no-quorum

      # Nobody else misses an observer, or the members of a group that is down as a whole.
      - alert: SteleScrapeFails
        expr: up{job="stele"} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The process at {{ $labels.instance }} cannot be scraped
          description: It is down or frozen, or Prometheus cannot reach it. No alert on its own metrics can fire.
          runbook_url: docs/RUNBOOK.md#one-member-is-down

      - alert: SteleMemberDown
        expr: max by (namespace, cluster, peer) (stele_peer_up) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.peer }} of {{ $labels.cluster }} is down
          description: No other member has heard it for ten minutes. The cluster serves, and can bear fewer failures.
          runbook_url: docs/RUNBOOK.md#one-member-is-down

      # The others may still hear such a member, so it need not count as down.
      - alert: SteleMemberCutOff
        expr: >-
          stele_quorum == 0 and stele_nats_connected == 1
          and on (namespace, cluster) (stele_quorum == 1 unless stele_epoch < 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} of {{ $labels.cluster }} is cut off from the majority
          description: It is connected to NATS, but its messages or theirs are lost. The cluster serves without it.
          runbook_url: docs/RUNBOOK.md#nats-is-cut-in-two

      # While NATS restarts, nobody hears anybody.
      - alert: SteleSecondMemberDown
        expr: count by (namespace, cluster) (max by (namespace, cluster, peer) (stele_peer_up) == 0) >= 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} members of {{ $labels.cluster }} are down"
          description: One more failure may cost the quorum, if it is not lost yet.
          runbook_url: docs/RUNBOOK.md#no-quorum

      - alert: SteleMemberFailed
        expr: stele_member_state{state="failed"} == 1
        labels: { severity: critical }
        annotations:
          summary: The member {{ $labels.member }} of {{ $labels.cluster }} has failed
          description: Its program still runs, but the member answers nothing any more.
          runbook_url: docs/RUNBOOK.md#one-member-is-down

      # Writes that never got a majority leave a few registers on some members only.
      - alert: SteleMemberBehind
        expr: max by (namespace, cluster, member) (stele_behind_registers) > 1000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} of {{ $labels.cluster }} does not catch up
          description: It lacks {{ $value }} registers that another member holds.
          runbook_url: docs/RUNBOOK.md#a-member-is-behind

      # A counter that appears with its first increase has no rate, so its appearance counts too.
      - alert: SteleStoreRefused
        expr: >-
          increase(stele_peer_refused_total{refusal=~"lost-disk|old-copy|second-process"}[1h]) > 0
          or (
            stele_peer_refused_total{refusal=~"lost-disk|old-copy|second-process"}
            unless stele_peer_refused_total offset 1h
          ) > 0
        labels: { severity: critical }
        annotations:
          summary: The store of {{ $labels.peer }} is refused ({{ $labels.refusal }})
          description: A member came back with another store, an old copy of its own, or twice. Its votes do not count.
          runbook_url: docs/RUNBOOK.md#a-store-is-refused

      - alert: SteleStoreDamaged
        expr: stele_store_damaged == 1
        labels: { severity: critical }
        annotations:
          summary: The store of {{ $labels.member }} of {{ $labels.cluster }} is damaged
          description: >-
            The member serves, but is no longer a full copy. Replace its store if another member has an undamaged one.
            If none has, replace nothing and keep every directory.
          runbook_url: docs/RUNBOOK.md#a-store-is-damaged

      - alert: SteleClash
        expr: max by (namespace, cluster) (stele_clash) == 1
        labels: { severity: critical }
        annotations:
          summary: Another cluster serves on the prefix of {{ $labels.cluster }}
          description: Both clusters refuse all requests until one of them is gone.
          runbook_url: docs/RUNBOOK.md#two-clusters-on-one-prefix

      # The window is well below `for`, or one short pause, as in a restart of NATS, would look like lasting trouble.
      - alert: SteleUnanswered
        expr: >-
          sum by (namespace, cluster) (rate(stele_requests_total{outcome=~"unknown|unavailable"}[2m]))
          / sum by (namespace, cluster) (rate(stele_requests_total[2m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the operations on {{ $labels.cluster }} get no answer in time"
          description: Writes end unknown, or reads are unavailable. Clients can settle them by a retry.
          runbook_url: docs/RUNBOOK.md#writes-end-unknown

      - alert: SteleManyUnanswered
        expr: >-
          sum by (namespace, cluster) (rate(stele_requests_total{outcome=~"unknown|unavailable"}[2m]))
          / sum by (namespace, cluster) (rate(stele_requests_total[2m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the operations on {{ $labels.cluster }} get no answer in time"
          description: Writes end unknown, or reads are unavailable. Clients can settle them by a retry.
          runbook_url: docs/RUNBOOK.md#writes-end-unknown

      # Between regions that are over 100 ms apart, raise the limit to three round trips: the buckets double in size.
      - alert: SteleWritesSlow
        expr: >-
          histogram_quantile(
            0.99, sum by (namespace, cluster, le) (rate(stele_request_duration_seconds_bucket{op="write"}[5m]))
          ) > 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One write in a hundred on {{ $labels.cluster }} takes {{ $value | humanizeDuration }}
          description: A disk, a processor or the network is slower than usual.
          runbook_url: docs/RUNBOOK.md#writes-are-slow

      - alert: SteleCommitsSlow
        expr: >-
          histogram_quantile(
            0.99, sum by (namespace, cluster, member, le) (rate(stele_commit_duration_seconds_bucket[5m]))
          ) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.member }} of {{ $labels.cluster }} is slow
          description: One commit in a hundred takes {{ $value | humanizeDuration }}.
          runbook_url: docs/RUNBOOK.md#writes-are-slow

      - alert: SteleCommitsVerySlow
        expr: >-
          histogram_quantile(
            0.99, sum by (namespace, cluster, member, le) (rate(stele_commit_duration_seconds_bucket[5m]))
          ) > 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.member }} of {{ $labels.cluster }} is very slow
          description: One commit in a hundred takes {{ $value | humanizeDuration }}.
          runbook_url: docs/RUNBOOK.md#writes-are-slow

      - alert: SteleEventLoopLag
        expr: nodejs_eventloop_lag_p99_seconds{job="stele"} > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The event loop of {{ $labels.instance }} lags by {{ $value | humanizeDuration }}
          description: The member answers late, and others may take it for down. Its processor is busy or shared.
          runbook_url: docs/RUNBOOK.md#writes-are-slow

      # A member that starts may take the writes for a moment, so each start excuses one move.
      # When its NATS server restarts, they may move away and back. Three reconnects of each member are excused too.
      - alert: SteleWritesMove
        expr: >-
          sum by (namespace, cluster) (increase(stele_charges_total[15m]))
          - sum by (namespace, cluster) (changes(stele_incarnation[15m])) >= 4
          unless sum by (namespace, cluster) (increase(stele_charges_total[15m]))
          - 2 * sum by (namespace, cluster) (clamp_max(increase(stele_nats_reconnects_total[15m]), 3)) < 4
        labels: { severity: warning }
        annotations:
          summary: The writes of {{ $labels.cluster }} move from member to member
          description: Apart from restarts, they changed hands {{ $value | humanize }} times in 15 minutes.
          runbook_url: docs/RUNBOOK.md#the-writes-move-from-member-to-member

      - alert: SteleRestarts
        expr: changes(stele_incarnation[15m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} of {{ $labels.cluster }} restarts again and again
          description: It started, or the members changed, {{ $value }} times in 15 minutes.
          runbook_url: docs/RUNBOOK.md#the-writes-move-from-member-to-member

      - alert: StelePendingHigh
        expr: >-
          stele_pending_operations / stele_pending_operations_limit > 0.8
          or stele_pending_bytes / stele_pending_bytes_limit > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} of {{ $labels.cluster }} is nearly full of requests
          description: It has {{ $value | humanizePercentage }} of its limit under way, and refuses clients from there on.
          runbook_url: docs/RUNBOOK.md#clients-are-refused-with-429

      - alert: SteleClientsRefused
        expr: sum by (namespace, cluster) (rate(stele_refused_total{reason="busy"}[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster {{ $labels.cluster }} refuses clients with 429
          description: Clients send more than it can carry out in time. Nothing of these requests was started.
          runbook_url: docs/RUNBOOK.md#clients-are-refused-with-429

      # Critical, because the member is still heard: no other alert counts it as lost.
      - alert: SteleDiskHangs
        expr: stele_saving_seconds >= 3
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.member }} of {{ $labels.cluster }} does not answer
          description: The member has waited for {{ $value | humanizeDuration }}, and cannot vote meanwhile.
          runbook_url: docs/RUNBOOK.md#a-disk-does-not-answer

      - alert: SteleDiskLow
        expr: stele_disk_free_bytes / stele_disk_size_bytes < 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.member }} of {{ $labels.cluster }} is nearly full
          description: "{{ $value | humanizePercentage }} of it is free. A member whose disk is full stops."
          runbook_url: docs/RUNBOOK.md#the-disk-is-full

      - alert: SteleDiskFullSoon
        expr: predict_linear(stele_disk_free_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.member }} of {{ $labels.cluster }} is full within four hours
          description: It has been filling at that rate for an hour. A member whose disk is full stops.
          runbook_url: docs/RUNBOOK.md#the-disk-is-full

      - alert: SteleNatsLost
        expr: stele_nats_connected == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} of {{ $labels.cluster }} has lost NATS
          description: It can neither hear nor answer anybody until it is connected again.
          runbook_url: docs/RUNBOOK.md#a-member-has-lost-nats

      # A stream refuses for a moment when its NATS server restarts. Members repeat a refused decision every minute.
      - alert: SteleStreamRefuses
        expr: increase(stele_stream_refused_total[2m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The stream of decisions of {{ $labels.cluster }} is full or failing, and {{ $labels.member }} sees it refuse new decisions
          description: Its readers miss decisions. The registers keep them, and members publish them again until it takes them.
          runbook_url: docs/RUNBOOK.md#the-stream-is-behind-lost-or-short

      - alert: SteleStreamMissing
        expr: max by (namespace, cluster) (stele_stream_missing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The stream of decisions of {{ $labels.cluster }} is gone or out of reach
          description: Its readers get no decisions. The registers keep them, and the members fill a new stream.
          runbook_url: docs/RUNBOOK.md#the-stream-is-behind-lost-or-short

      # The median, because the lag of each member is by its own clock.
      - alert: SteleMarkStuck
        expr: quantile by (namespace, cluster) (0.5, stele_mark_lag_seconds) > 900
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A mark of {{ $labels.cluster }} is overdue by {{ $value | humanizeDuration }}
          description: Registers stay longer than --keep says, or the clocks of the members have jumped ahead.
          runbook_url: docs/RUNBOOK.md#a-mark-is-stuck

      # While marks move there is always something to erase, so this compares with the rules of an hour ago.
      - alert: SteleErasureBehind
        expr: stele_retirement_erased_entries < stele_retirement_entries offset 1h
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} of {{ $labels.cluster }} does not finish erasing
          description: Its store may still hold values that were retired more than an hour ago.
          runbook_url: docs/RUNBOOK.md#erasure-does-not-finish

      # Only the member that takes the writes has this series, and only with a stream of decisions.
      # One large rule may take an hour. A stream that keeps up finishes each move of a mark before the next one.
      - alert: SteleStreamErasureBehind
        expr: >-
          stele_stream_erased_entries < stele_retirement_entries offset 1h
          or stele_stream_erased_entries < stele_retirement_entries offset 1m - 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The stream of decisions of {{ $labels.cluster }} keeps retired decisions
          description: Deleting has stopped, or is slower than retiring. The stream grows, and its readers get retired values.
          runbook_url: docs/RUNBOOK.md#the-stream-keeps-retired-decisions

      # For daily backups. The second case keeps the alert working while the exporter of that time is down.
      # The last two fire if Prometheus does not get that time: for one namespace of members, or at all.
      - alert: SteleBackupOld
        expr: >-
          time() - (
            stele_backup_timestamp_seconds
            or on (namespace) max by (namespace) (last_over_time(stele_backup_timestamp_seconds[7d]))
          ) > 25 * 3600
          or group by (namespace) (
            stele_quorum{namespace!=""} unless on (namespace) last_over_time(stele_backup_timestamp_seconds[7d])
          )
          or on () absent_over_time(stele_backup_timestamp_seconds[7d])
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The last good set of backups is more than a day old, or its time is unknown
          description: The scheduled backup fails, does not run, or has never succeeded; or Prometheus does not get its time. A restore may lose the writes since then.
          runbook_url: docs/RUNBOOK.md#the-last-backup-is-old
