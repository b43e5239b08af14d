# Rules tests for promtool: which alerts fire and when, and which do not.
rule_files:
  - ../../deploy/monitoring/keelson.rules.yaml
evaluation_interval: 1m
tests:
  - name: no instance is scraped
    interval: 1m
    input_series: []
    alert_rule_test:
      - eval_time: 9m
        alertname: KeelsonAbsent
        exp_alerts: []
      - eval_time: 11m
        alertname: KeelsonAbsent
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No Keelson instance is scraped
              description: Keelson is not running, or Prometheus cannot reach it.

  - name: a healthy leader, and a follower that reports fewer metrics
    interval: 1m
    input_series:
      - { series: 'keelson_build_info{job="k",instance="a"}', values: "1x60" }
      - { series: 'keelson_build_info{job="k",instance="b"}', values: "1x60" }
      - { series: 'keelson_leader{job="k",instance="a",controller="addon"}', values: "1x60" }
      - { series: 'keelson_leader{job="k",instance="b",controller="addon"}', values: "0x60" }
      - { series: 'keelson_converged{job="k",instance="a",controller="addon"}', values: "1x60" }
      - { series: 'keelson_converged{job="k",instance="b",controller="addon"}', values: "0x60" }
      - { series: 'keelson_healthy{job="k",instance="a",controller="addon"}', values: "1x60" }
      - { series: 'keelson_healthy{job="k",instance="b",controller="addon"}', values: "0x60" }
      - { series: 'keelson_api_reachable{job="k",instance="a"}', values: "1x60" }
      - { series: 'keelson_stuck_loops{job="k",instance="a"}', values: "0x60" }
    alert_rule_test:
      - { eval_time: 60m, alertname: KeelsonAbsent, exp_alerts: [] }
      - { eval_time: 60m, alertname: KeelsonNoLeader, exp_alerts: [] }
      - { eval_time: 60m, alertname: KeelsonNotConverged, exp_alerts: [] }
      - { eval_time: 60m, alertname: KeelsonNotHealthy, exp_alerts: [] }
      - { eval_time: 60m, alertname: KeelsonApiUnreachable, exp_alerts: [] }
      - { eval_time: 60m, alertname: KeelsonStuck, exp_alerts: [] }

  - name: a follower has the same address as the leader of another cluster
    interval: 1m
    input_series:
      - { series: 'keelson_leader{cluster="x",job="k",instance="a",controller="addon"}', values: "1x60" }
      - { series: 'keelson_leader{cluster="y",job="k",instance="a",controller="addon"}', values: "0x60" }
      - { series: 'keelson_converged{cluster="y",job="k",instance="a",controller="addon"}', values: "0x60" }
      - { series: 'keelson_healthy{cluster="y",job="k",instance="a",controller="addon"}', values: "0x60" }
    alert_rule_test:
      - { eval_time: 60m, alertname: KeelsonNotConverged, exp_alerts: [] }
      - { eval_time: 60m, alertname: KeelsonNotHealthy, exp_alerts: [] }

  - name: no instance leads
    interval: 1m
    input_series:
      - { series: 'keelson_leader{job="k",instance="a",controller="addon"}', values: "0x20" }
      - { series: 'keelson_leader{job="k",instance="b",controller="addon"}', values: "0x20" }
      - { series: 'keelson_leader{job="k",instance="b",controller="sriov-operator-config"}', values: "1x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: KeelsonNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, job: k, controller: addon }
            exp_annotations:
              summary: "Keelson has no leader: addon"
              description: Drift is not reverted and files are not applied. Check /readyz?verbose of each instance, and the Lease.

  - name: the leader reports objects that are out of sync
    interval: 1m
    input_series:
      - { series: 'keelson_leader{job="k",instance="a",controller="addon"}', values: "1x60" }
      - { series: 'keelson_converged{job="k",instance="a",controller="addon"}', values: "1x9 0x50" }
      - {
          series: 'keelson_objects_failed{job="k",instance="a",controller="addon",code="Forbidden"}',
          values: "_x9 2x50",
        }
    alert_rule_test:
      - { eval_time: 20m, alertname: KeelsonNotConverged, exp_alerts: [] }
      - eval_time: 30m
        alertname: KeelsonNotConverged
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: addon }
            exp_annotations:
              summary: "Some objects are out of sync: addon"
              description: "`keelson status` lists them with the cause. All were last in sync at keelson_last_converged_timestamp_seconds."
      - eval_time: 30m
        alertname: KeelsonObjectsFailed
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: addon, code: Forbidden }
            exp_annotations:
              summary: "Objects that cannot be applied: 2, Forbidden (addon)"
              description: "`keelson status` names them. Error codes: docs/reference/errors.md."

  - name: a lifted webhook is not restored yet
    interval: 1m
    input_series:
      - { series: 'keelson_leader{job="k",instance="a",controller="addon"}', values: "1x20" }
      - {
          series: 'keelson_objects_failed{job="k",instance="a",controller="addon",code="WebhookLifted"}',
          values: "_x9 1x10",
        }
    alert_rule_test:
      - { eval_time: 8m, alertname: KeelsonWebhookLifted, exp_alerts: [] }
      - eval_time: 11m
        alertname: KeelsonWebhookLifted
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: addon, code: WebhookLifted }
            exp_annotations:
              summary: "Webhook configurations that stay lifted while their backend is down: 1"
              description: "Requests that they cover go unchecked. `keelson status` names them, `keelson retry ADDON` restores them."

  - name: all is in sync, but not healthy
    interval: 1m
    input_series:
      - { series: 'keelson_leader{job="k",instance="a",controller="addon"}', values: "1x60" }
      - { series: 'keelson_converged{job="k",instance="a",controller="addon"}', values: "1x60" }
      - { series: 'keelson_healthy{job="k",instance="a",controller="addon"}', values: "1x9 0x50" }
    alert_rule_test:
      - { eval_time: 20m, alertname: KeelsonNotHealthy, exp_alerts: [] }
      - { eval_time: 30m, alertname: KeelsonNotConverged, exp_alerts: [] }
      - eval_time: 30m
        alertname: KeelsonNotHealthy
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: addon }
            exp_annotations:
              summary: "Some objects are not ready: addon"
              description: "`keelson status` lists them with the cause. All were last ready at keelson_last_healthy_timestamp_seconds."

  - name: a loop is stuck
    interval: 1m
    input_series:
      - { series: 'keelson_stuck_loops{job="k",instance="a"}', values: "0x4 1x20" }
    alert_rule_test:
      - eval_time: 8m
        alertname: KeelsonStuck
        exp_alerts:
          - exp_labels: { severity: critical, job: k, instance: a }
            exp_annotations:
              summary: "Stuck loops in Keelson on a: 1"
              description: /livez?verbose names them. The liveness probe restarts Keelson; please report this bug.

  - name: one field manager causes much drift
    interval: 1m
    input_series:
      - {
          series: 'keelson_drift_repairs_total{job="k",instance="a",controller="addon",kind="Deployment.apps",manager="helm"}',
          values: "0+1x60",
        }
      - {
          series: 'keelson_drift_repairs_total{job="k",instance="a",controller="addon",kind="Service",manager="kubectl-edit"}',
          values: "0x30 1x30",
        }
    alert_rule_test:
      - eval_time: 60m
        alertname: KeelsonMuchDrift
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: addon, manager: helm }
            exp_annotations:
              summary: helm has changed Keelson's objects 60 times within an hour
              description: Each change was reverted. The log names objects and fields.

  - name: a tenth of the requests fail
    interval: 1m
    input_series:
      - {
          series: 'keelson_api_requests_total{job="k",instance="a",verb="apply",resource="configmaps",code="200"}',
          values: "0+80x60",
        }
      - {
          series: 'keelson_api_requests_total{job="k",instance="a",verb="apply",resource="configmaps",code="503"}',
          values: "0+10x60",
        }
      - {
          series: 'keelson_api_requests_total{job="k",instance="a",verb="apply",resource="configmaps",code="0"}',
          values: "0+10x60",
        }
    alert_rule_test:
      - eval_time: 40m
        alertname: KeelsonApiErrors
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a }
            exp_annotations:
              summary: 20% of the requests of Keelson on a fail
              description: Code 0 means no response, 403 a missing permission, 429 throttling.

  - name: the memory of Keelson, and not of other jobs
    interval: 1m
    input_series:
      - { series: 'keelson_build_info{job="k",instance="a"}', values: "1x30" }
      - { series: 'process_resident_memory_bytes{job="k",instance="a"}', values: "419430400x30" }
      - { series: 'process_resident_memory_bytes{job="other",instance="c"}', values: "4194304000x30" }
    alert_rule_test:
      - eval_time: 20m
        alertname: KeelsonMemory
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a }
            exp_annotations:
              summary: Keelson on a uses 400MiB
              description: It normally needs about 100 MB for thousands of objects.

  - name: nodes wait for their drain, and have fewer virtual functions than they should
    interval: 1m
    input_series:
      - { series: 'keelson_leader{job="k",instance="a",controller="sriov-operator-config"}', values: "1x90" }
      - {
          series: 'keelson_sriov_nodes{job="k",instance="a",controller="sriov-operator-config",drain="waiting"}',
          values: "2x90",
        }
      - {
          series: 'keelson_sriov_nodes{job="k",instance="a",controller="sriov-operator-config",drain="idle"}',
          values: "5x90",
        }
      - {
          series: 'keelson_sriov_functions{job="k",instance="a",controller="sriov-operator-config",status="asked"}',
          values: "16x90",
        }
      - {
          series: 'keelson_sriov_functions{job="k",instance="a",controller="sriov-operator-config",status="made"}',
          values: "8x90",
        }
    alert_rule_test:
      - eval_time: 70m
        alertname: KeelsonSriovDrainWaits
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: sriov-operator-config, drain: waiting }
            exp_annotations:
              summary: "Nodes that have been waiting for an hour, and whose NICs cannot be configured: 2"
              description: "`keelson sriov status` names the Pods and PodDisruptionBudgets that block the drain."
      - eval_time: 70m
        alertname: KeelsonSriovFunctionsMissing
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: sriov-operator-config }
            exp_annotations:
              summary: Nodes have fewer virtual functions than the 16 that policies ask for
              description: "`keelson sriov status` names the nodes. A NIC may support fewer, or a config daemon failed: see the SriovNetworkNodeState."

  - name: a config daemon fails after its drain, and another finds no NIC
    interval: 1m
    input_series:
      - { series: 'keelson_leader{job="k",instance="a",controller="sriov-operator-config"}', values: "1x90" }
      - {
          series: 'keelson_sriov_nodes{job="k",instance="a",controller="sriov-operator-config",drain="drained"}',
          values: "1x90",
        }
      - {
          series: 'keelson_sriov_node_problems{job="k",instance="a",controller="sriov-operator-config",problem="in_progress"}',
          values: "1x90",
        }
      - {
          series: 'keelson_sriov_node_problems{job="k",instance="a",controller="sriov-operator-config",problem="failed"}',
          values: "0x90",
        }
      - {
          series: 'keelson_sriov_node_problems{job="k",instance="a",controller="sriov-operator-config",problem="no_nics"}',
          values: "2x90",
        }
    alert_rule_test:
      - eval_time: 70m
        alertname: KeelsonSriovNodeStaysDrained
        exp_alerts:
          - exp_labels: { severity: warning, job: k, instance: a, controller: sriov-operator-config, drain: drained }
            exp_annotations:
              summary: "Nodes that have been drained for an hour, and keep other nodes from their drains: 1"
              description: "`keelson sriov status` shows the config daemon's error, or the command for its log."
      - eval_time: 70m
        alertname: KeelsonSriovNodeNotConfigured
        exp_alerts:
          - exp_labels:
              { severity: warning, job: k, instance: a, controller: sriov-operator-config, problem: in_progress }
            exp_annotations:
              summary: "Nodes whose config daemon has been in_progress for an hour: 1"
              description: "`keelson sriov status` shows the cause and the next step for each node."
      - eval_time: 70m
        alertname: KeelsonSriovNodeUnexpected
        exp_alerts:
          - exp_labels: { severity: info, job: k, instance: a, controller: sriov-operator-config, problem: no_nics }
            exp_annotations:
              summary: "Nodes that have reported no_nics for an hour: 2"
              description: "`keelson sriov status` shows the cause and the next step for each node."

  - name: an upgrade is rolled back, and its dependent waits
    interval: 1m
    input_series:
      - { series: 'keelson_addon_rolled_back{addon="cni"}', values: "1x40" }
      - { series: 'keelson_addon_waiting{addon="dns"}', values: "1x40" }
    alert_rule_test:
      - eval_time: 1m
        alertname: KeelsonAddonRolledBack
        exp_alerts:
          - exp_labels: { severity: warning, addon: cni }
            exp_annotations:
              summary: Keelson rolled back an unhealthy upgrade of cni
              description: Run `keelson status` for the cause, then fix the add-on's files.
      - { eval_time: 29m, alertname: KeelsonAddonWaiting, exp_alerts: [] }
      - eval_time: 31m
        alertname: KeelsonAddonWaiting
        exp_alerts:
          - exp_labels: { severity: warning, addon: dns }
            exp_annotations:
              summary: Add-on dns has waited for a dependency for 30 minutes
              description: Run `keelson status` to see which dependency is not ready.

  - name: one add-on fails, one is not ready, and the others need no alert of that kind
    interval: 1m
    input_series:
      - { series: 'keelson_addon_state{addon="dns",instance="a",state="failed",stage="current"}', values: "1x5 stale" }
      - { series: 'keelson_addon_state{addon="dns",instance="b",state="broken",stage="failed"}', values: "_x5 1x20" }
      - { series: 'keelson_addon_state{addon="web",state="waiting",stage="pinned"}', values: "1x20" }
      - { series: 'keelson_addon_state{addon="cni",state="failed",stage="rolled-back"}', values: "1x20" }
      - { series: 'keelson_addon_state{addon="logs",state="progressing",stage="paused"}', values: "1x20" }
      - { series: 'keelson_addon_state{addon="csi",state="ready",stage="current"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 9m, alertname: KeelsonAddonFailed, exp_alerts: [] }
      - eval_time: 11m
        alertname: KeelsonAddonFailed
        exp_alerts:
          - exp_labels: { severity: warning, addon: dns }
            exp_annotations:
              summary: Add-on dns has failed
              description: "`keelson status dns` shows the cause and the next command."
      - { eval_time: 14m, alertname: KeelsonAddonNotReady, exp_alerts: [] }
      - eval_time: 16m
        alertname: KeelsonAddonNotReady
        exp_alerts:
          - exp_labels: { severity: warning, addon: web }
            exp_annotations:
              summary: Add-on web has not been ready for 15 minutes
              description: "`keelson status web` shows the cause."

  - name: one add-on stays pinned for a day
    interval: 1m
    input_series:
      - { series: 'keelson_revision_held{controller="addon"}', values: "0x1500" }
      - { series: 'keelson_addons_pinned{controller="addon"}', values: "1x1500" }
    alert_rule_test:
      - { eval_time: 23h, alertname: KeelsonRevisionHeld, exp_alerts: [] }
      - eval_time: 24h5m
        alertname: KeelsonRevisionHeld
        exp_alerts:
          - exp_labels: { severity: info, controller: addon }
            exp_annotations:
              summary: A rollback or a pause has been active for a day (addon)
              description: Run `keelson status`. A fix of the files ends an automatic rollback. Otherwise changes wait until `keelson resume` or `keelson unpause`.
