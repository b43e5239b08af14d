# The rules of keelson.rules.yaml for the Prometheus operator. A test checks that both files match.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: keelson
  namespace: keelson-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/component: monitoring
spec:
  groups:
    - name: keelson
      rules:
        - alert: KeelsonAbsent
          expr: absent(keelson_build_info)
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: No Keelson instance is scraped
            description: Keelson is not running, or Prometheus cannot reach it.
        - alert: KeelsonNoLeader
          expr: sum by (cluster, job, controller) (keelson_leader) == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "Keelson has no leader: {{ $labels.controller }}"
            description: Drift is not reverted and files are not applied. Check /readyz?verbose of each instance, and the Lease.
        - alert: KeelsonStuck
          expr: keelson_stuck_loops > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "Stuck loops in Keelson on {{ $labels.instance }}: {{ $value }}"
            description: /livez?verbose names them. The liveness probe restarts Keelson; please report this bug.
        - alert: KeelsonApiUnreachable
          expr: keelson_api_reachable == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: Keelson on {{ $labels.instance }} cannot reach the API server
            description: Nothing is reconciled until it can.
        - alert: KeelsonNotConverged
          expr: keelson_converged == 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "Some objects are out of sync: {{ $labels.controller }}"
            description: "`keelson status` lists them with the cause. All were last in sync at keelson_last_converged_timestamp_seconds."
        - alert: KeelsonNotHealthy
          expr: keelson_healthy == 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "Some objects are not ready: {{ $labels.controller }}"
            description: "`keelson status` lists them with the cause. All were last ready at keelson_last_healthy_timestamp_seconds."
        - alert: KeelsonObjectsFailed
          expr: sum by (cluster, job, instance, controller, code) (keelson_objects_failed) > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "Objects that cannot be applied: {{ $value }}, {{ $labels.code }} ({{ $labels.controller }})"
            description: "`keelson status` names them. Error codes: docs/reference/errors.md."
        - alert: KeelsonWebhookLifted
          expr: keelson_objects_failed{code="WebhookLifted"} > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "Webhook configurations that stay lifted while their backend is down: {{ $value }}"
            description: "Requests that they cover go unchecked. `keelson status` names them, `keelson retry ADDON` restores them."
        - alert: KeelsonObjectsNotReady
          expr: sum by (cluster, job, instance, controller, readiness) (keelson_objects{readiness=~"Failed|NotFound|InProgress|Terminating"}) > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} objects have been {{ $labels.readiness }} for half an hour ({{ $labels.controller }})"
            description: The objects are in sync but not ready. `keelson status` shows the cause.
        - alert: KeelsonProblems
          expr: keelson_problems > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "Problems in manifests or templates: {{ $value }} ({{ $labels.controller }})"
            description: "`keelson status` names file and line. Objects of a broken file are neither changed nor deleted."
        - alert: KeelsonPrunesHeld
          expr: sum by (cluster, job, instance, controller, reason) (keelson_prunes_held) > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1h
          labels:
            severity: info
          annotations:
            summary: "Objects whose deletion needs confirmation: {{ $value }}, {{ $labels.reason }}"
            description: "`keelson status` lists them, `keelson prune --confirm` deletes them."
        - alert: KeelsonFights
          expr: keelson_objects_contested > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "Objects with a field manager conflict: {{ $value }} ({{ $labels.controller }})"
            description: Keelson backs off. `keelson status` names field and manager; leave the field out of the file, or stop the other manager.
        - alert: KeelsonMuchDrift
          expr: sum by (cluster, job, instance, controller, manager) (increase(keelson_drift_repairs_total[1h])) > 30
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.manager }} has changed Keelson's objects {{ $value | humanize }} times within an hour"
            description: Each change was reverted. The log names objects and fields.
        - alert: KeelsonKindsUnavailable
          expr: keelson_unavailable_kinds > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "Kinds that cannot be listed or watched: {{ $value }} ({{ $labels.controller }})"
            description: RBAC permissions are missing, or an aggregated API server is down. Drift is detected only once per interval.
        - alert: KeelsonApiErrors
          expr: |
            sum by (cluster, job, instance) (rate(keelson_api_requests_total{code=~"0|403|429|5.."}[10m]))
              / sum by (cluster, job, instance) (rate(keelson_api_requests_total[10m])) > 0.1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests of Keelson on {{ $labels.instance }} fail"
            description: Code 0 means no response, 403 a missing permission, 429 throttling.
        - alert: KeelsonWatchesBreak
          expr: sum by (cluster, job, instance, reason) (increase(keelson_watch_restarts_total{reason!="ended"}[15m])) > 100
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "Watches of Keelson on {{ $labels.instance }} keep failing: {{ $labels.reason }}"
            description: Drift is detected late. Check the proxies between Keelson and the API server.
        - alert: KeelsonSelfCheckMiss
          expr: increase(keelson_self_check_misses_total[1h]) > 0
          labels:
            severity: warning
          annotations:
            summary: Keelson found drift that no watch event reported ({{ $labels.controller }})
            description: The drift was reverted. Please report this bug with the log line.
        - alert: KeelsonAddonFailed
          expr: max by (cluster, job, addon) (keelson_addon_state{state=~"broken|failed",stage!="rolled-back"}) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Add-on {{ $labels.addon }} has failed
            description: "`keelson status {{ $labels.addon }}` shows the cause and the next command."
        - alert: KeelsonAddonNotReady
          expr: max by (cluster, job, addon) (keelson_addon_state{state="waiting"} or keelson_addon_state{state="progressing",stage!~"paused|waiting"}) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Add-on {{ $labels.addon }} has not been ready for 15 minutes
            description: "`keelson status {{ $labels.addon }}` shows the cause."
        - alert: KeelsonAddonRolledBack
          expr: keelson_addon_rolled_back == 1
          labels:
            severity: warning
          annotations:
            summary: Keelson rolled back an unhealthy upgrade of {{ $labels.addon }}
            description: Run `keelson status` for the cause, then fix the add-on's files.
        - alert: KeelsonAddonWaiting
          expr: keelson_addon_waiting == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Add-on {{ $labels.addon }} has waited for a dependency for 30 minutes
            description: Run `keelson status` to see which dependency is not ready.
        - alert: KeelsonRevisionHeld
          expr: keelson_revision_held > 0 or keelson_addons_pinned > 0 or keelson_pauses > 0
          for: 24h
          labels:
            severity: info
          annotations:
            summary: A rollback or a pause has been active for a day ({{ $labels.controller }})
            description: Run `keelson status`. A fix of the files ends an automatic rollback. Otherwise changes wait until `keelson resume` or `keelson unpause`.
        - alert: KeelsonJournalBroken
          expr: keelson_journal_writable == 0 or increase(keelson_journal_gaps_total[1h]) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The audit journal on {{ $labels.instance }} is losing entries
            description: Check the disk of --state-dir. Reconciliation continues.
        - alert: KeelsonMemory
          expr: (process_resident_memory_bytes and on (cluster, job, instance) keelson_build_info) > 300 * 1024 * 1024
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Keelson on {{ $labels.instance }} uses {{ $value | humanize1024 }}B
            description: It normally needs about 100 MB for thousands of objects.
        - alert: KeelsonSriovDrainWaits
          expr: keelson_sriov_nodes{drain=~"waiting|draining"} > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "Nodes that have been {{ $labels.drain }} for an hour, and whose NICs cannot be configured: {{ $value }}"
            description: "`keelson sriov status` names the Pods and PodDisruptionBudgets that block the drain."
        - alert: KeelsonSriovNodeStaysDrained
          expr: keelson_sriov_nodes{drain="drained"} > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "Nodes that have been drained for an hour, and keep other nodes from their drains: {{ $value }}"
            description: "`keelson sriov status` shows the config daemon's error, or the command for its log."
        - alert: KeelsonSriovNodeNotConfigured
          expr: keelson_sriov_node_problems{problem=~"failed|in_progress|out_of_sync"} > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "Nodes whose config daemon has been {{ $labels.problem }} for an hour: {{ $value }}"
            description: "`keelson sriov status` shows the cause and the next step for each node."
        - alert: KeelsonSriovNodeUnexpected
          expr: keelson_sriov_node_problems{problem=~"unrequested_vfs|no_nics"} > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1h
          labels:
            severity: info
          annotations:
            summary: "Nodes that have reported {{ $labels.problem }} for an hour: {{ $value }}"
            description: "`keelson sriov status` shows the cause and the next step for each node."
        - alert: KeelsonSriovPolicyUnmatched
          expr: keelson_sriov_policies_unmatched > 0 and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1h
          labels:
            severity: info
          annotations:
            summary: "SriovNetworkNodePolicies that match no NIC on any node: {{ $value }}"
            description: "`keelson sriov status` shows policies and nodes. Compare nicSelector and nodeSelector with the SriovNetworkNodeStates."
        - alert: KeelsonSriovFunctionsMissing
          expr: keelson_sriov_functions{status="asked"} > on (cluster, job, instance, controller) keelson_sriov_functions{status="made"} and on (cluster, job, instance, controller) keelson_leader == 1
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "Nodes have fewer virtual functions than the {{ $value }} that policies ask for"
            description: "`keelson sriov status` names the nodes. A NIC may support fewer, or a config daemon failed: see the SriovNetworkNodeState."
