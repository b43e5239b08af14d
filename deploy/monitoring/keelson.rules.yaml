# Alert rules for Keelson, as Prometheus reads them from a file (rule_files). The same as an object: prometheusrule.yaml.
groups:
  - name: keelson
    rules:
      - alert: KeelsonAbsent
        expr: absent(keelson_build_info)
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: No Keelson is scraped
          description: Nobody keeps the cluster's add-ons as declared, or Prometheus cannot see who does.
      - alert: KeelsonNoLeader
        expr: sum by (cluster, job, controller) (keelson_leader) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "No instance of Keelson leads: {{ $labels.controller }}"
          description: Drift stays, and files are not applied. Look at /readyz?verbose of each instance, and at the Lease.
      - alert: KeelsonStuck
        expr: keelson_stuck_loops > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Loops of Keelson on {{ $labels.instance }} that no longer go round: {{ $value }}"
          description: /livez?verbose says which. A liveness probe restarts it; please report it.
      - alert: KeelsonApiUnreachable
        expr: keelson_api_reachable == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Keelson on {{ $labels.instance }} cannot reach the API server
          description: Nothing is repaired until it can.
      - alert: KeelsonNotConverged
        expr: keelson_converged == 0 and on (job, instance, controller) keelson_leader == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Not everything is as declared: {{ $labels.controller }}"
          description: "`keelson status` lists what is not, and why. It was so last at keelson_last_converged_timestamp_seconds."
      - alert: KeelsonNotHealthy
        expr: keelson_healthy == 0 and on (job, instance, controller) keelson_leader == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Not everything is healthy: {{ $labels.controller }}"
          description: "`keelson status` lists what is not ready, and why. It was so last at keelson_last_healthy_timestamp_seconds."
      - alert: KeelsonObjectsFailed
        expr: sum by (cluster, job, instance, controller, code) (keelson_objects_failed) > 0 and on (job, instance, controller) keelson_leader == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Objects that cannot be applied: {{ $value }}, {{ $labels.code }} ({{ $labels.controller }})"
          description: "`keelson status` names them. What the code means: docs/reference/errors.md."
      # Deprecated in favour of KeelsonNotHealthy; kept for routes and silences that name it.
      - alert: KeelsonObjectsNotReady
        expr: sum by (cluster, job, instance, controller, readiness) (keelson_objects{readiness=~"Failed|NotFound|InProgress|Terminating"}) > 0 and on (job, instance, controller) keelson_leader == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} objects have been {{ $labels.readiness }} for half an hour ({{ $labels.controller }})"
          description: The objects are in sync but not ready. `keelson status` shows the cause.
      - alert: KeelsonProblems
        expr: keelson_problems > 0 and on (job, instance, controller) keelson_leader == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Problems in what Keelson reads: {{ $value }} ({{ $labels.controller }})"
          description: "`keelson status` names file and line. Objects of a broken file are neither changed nor deleted."
      - alert: KeelsonPrunesHeld
        expr: sum by (cluster, job, instance, controller, reason) (keelson_prunes_held) > 0 and on (job, instance, controller) keelson_leader == 1
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "Objects that wait for somebody to confirm their deletion: {{ $value }}, {{ $labels.reason }}"
          description: "`keelson status` lists them, `keelson prune --confirm` lets them go."
      - alert: KeelsonFights
        expr: keelson_objects_contested > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Objects that somebody changes back again and again: {{ $value }} ({{ $labels.controller }})"
          description: Keelson backs off. `keelson status` names field and manager; leave the field out of the file, or stop the other.
      - alert: KeelsonMuchDrift
        expr: sum by (cluster, job, instance, controller, manager) (increase(keelson_drift_repairs_total[1h])) > 30
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.manager }} has changed objects of Keelson {{ $value | humanize }} times within an hour"
          description: Each change was undone. The log names objects and fields.
      - alert: KeelsonKindsUnavailable
        expr: keelson_unavailable_kinds > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Kinds that cannot be listed or watched: {{ $value }} ({{ $labels.controller }})"
          description: Rights are missing, or an aggregated API server does not answer. Their drift is seen at the interval only.
      - alert: KeelsonApiErrors
        expr: |
          sum by (cluster, job, instance) (rate(keelson_api_requests_total{code=~"0|403|429|5.."}[10m]))
            / sum by (cluster, job, instance) (rate(keelson_api_requests_total[10m])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests of Keelson on {{ $labels.instance }} fail"
          description: Code 0 means no answer, 403 a missing right, 429 throttling.
      - alert: KeelsonWatchesBreak
        expr: sum by (cluster, job, instance, reason) (increase(keelson_watch_restarts_total{reason!="ended"}[15m])) > 100
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Watches of Keelson on {{ $labels.instance }} break again and again: {{ $labels.reason }}"
          description: Drift is found late. Look at proxies between Keelson and the API server.
      - alert: KeelsonSelfCheckMiss
        expr: increase(keelson_self_check_misses_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: Keelson found drift that no event had told ({{ $labels.controller }})
          description: It was repaired. Please report it with the log's line.
      - alert: KeelsonRevisionHeld
        expr: keelson_revision_held > 0 or keelson_pauses > 0
        for: 24h
        labels:
          severity: info
        annotations:
          summary: Somebody has held a revision or paused Keelson for a day ({{ $labels.controller }})
          description: Changes of the files have no effect until `keelson resume`.
      - alert: KeelsonJournalBroken
        expr: keelson_journal_writable == 0 or increase(keelson_journal_gaps_total[1h]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The audit journal on {{ $labels.instance }} loses lines
          description: Look at the disk of --state-dir. The work goes on.
      - alert: KeelsonMemory
        expr: (process_resident_memory_bytes and on (job, instance) keelson_build_info) > 300 * 1024 * 1024
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Keelson on {{ $labels.instance }} uses {{ $value | humanize1024 }}B
          description: It needs some 100 MB for thousands of objects.
      - alert: KeelsonSriovDrainWaits
        expr: keelson_sriov_nodes{drain=~"waiting|draining"} > 0 and on (job, instance, controller) keelson_leader == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Nodes that have been {{ $labels.drain }} for an hour, and whose network cards cannot be configured: {{ $value }}"
          description: "`keelson sriov status` says which Pods and budgets hold them up."
      - alert: KeelsonSriovPolicyUnmatched
        expr: keelson_sriov_policies_unmatched > 0 and on (job, instance, controller) keelson_leader == 1
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "SriovNetworkNodePolicies that match no card of any node: {{ $value }}"
          description: "`keelson sriov status` shows policies and nodes. Compare nicSelector and nodeSelector with the SriovNetworkNodeStates."
      - alert: KeelsonSriovFunctionsMissing
        expr: keelson_sriov_functions{status="asked"} > on (job, instance, controller) keelson_sriov_functions{status="made"} and on (job, instance, controller) keelson_leader == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Nodes have fewer virtual functions than the {{ $value }} that policies ask for"
          description: "`keelson sriov status` shows where. A card may have fewer than a policy asks for, or a config daemon fails: its SriovNetworkNodeState says why."
