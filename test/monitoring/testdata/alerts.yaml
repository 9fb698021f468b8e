# What fires when; `promtool test rules` runs it on the rules of config/monitoring/prometheusrule.yaml.
rule_files: [rules.yaml]
evaluation_interval: 15s

tests:
- name: all is well, with a group that is wanted Offline and one in maintenance
  interval: 15s
  input_series:
  - {series: 'quorate_manager_leading{pod="a"}', values: 1x80}
  - {series: 'quorate_manager_leading{pod="b"}', values: 0x80}
  - {series: 'quorate_cluster_quorate{cluster="c"}', values: 1x80}
  - {series: 'quorate_cluster_failures_left{cluster="c"}', values: 1x80}
  - {series: 'quorate_witness_state{cluster="c", state="Held"}', values: 1x80}
  - {series: 'quorate_witness_state{cluster="c", state="Failed"}', values: 0x80}
  - {series: 'quorate_network_state{cluster="c", network="n", state="Up"}', values: 1x80}
  - {series: 'quorate_network_state{cluster="c", network="n", state="Down"}', values: 0x80}
  - {series: 'quorate_node_state{cluster="c", node="a", state="Up"}', values: 1x80}
  - {series: 'quorate_node_state{cluster="c", node="a", state="Down"}', values: 0x80}
  - {series: 'quorate_node_agent_disconnected{cluster="c", node="a"}', values: 0x80}
  - {series: 'quorate_node_warning{cluster="c", node="a", reason="CertificateExpiring"}', values: 0x80}
  - {series: 'quorate_node_host_problem{cluster="c", node="a", reason="StateDiskFull"}', values: 0x80}
  - {series: 'quorate_node_autonomy_problem{cluster="c", node="a", reason="MeshBlocked"}', values: 0x80}
  - {series: 'quorate_agent_info{cluster="c", node="a", version="v1"}', values: 1x80}
  - {series: 'quorate_guard_active{cluster="c", node="a", guard="guardian"}', values: 1x80}
  - {series: 'quorate_groups_running{cluster="c", node="a"}', values: 1x80}
  - {series: 'quorate_link_lost_total{cluster="c", node="a", peer="b", network="n"}', values: 0+1x80}
  - {series: 'quorate_link_received_total{cluster="c", node="a", peer="b", network="n"}', values: 0+150x80}
  - {series: 'quorate_group_state{cluster="c", namespace="d", group="off", state="Offline"}', values: 1x80}
  - {series: 'quorate_group_state{cluster="c", namespace="d", group="off", state="Failed"}', values: 0x80}
  - {series: 'quorate_group_wanted_online{cluster="c", namespace="d", group="off"}', values: 0x80}
  - {series: 'quorate_group_online{cluster="c", namespace="d", group="off"}', values: 0x80}
  - {series: 'quorate_group_maintenance{cluster="c", namespace="d", group="off"}', values: 0x80}
  - {series: 'quorate_group_wanted_online{cluster="c", namespace="d", group="frozen"}', values: 1x80}
  - {series: 'quorate_group_online{cluster="c", namespace="d", group="frozen"}', values: 0x80}
  - {series: 'quorate_group_maintenance{cluster="c", namespace="d", group="frozen"}', values: 1x80}
  - {series: 'quorate_group_unsafe_fencing{cluster="c", namespace="d", group="off"}', values: 0x80}
  - {series: 'quorate_balancer_wanted_online{cluster="c", namespace="d", group="off", resource="s"}', values: 0x80}
  - {series: 'quorate_balancer_members_online{cluster="c", namespace="d", group="off", resource="s"}', values: 0x80}
  - {series: 'quorate_balancer_wanted_online{cluster="c", namespace="d", group="frozen", resource="s"}', values: 1x80}
  - {series: 'quorate_balancer_members_online{cluster="c", namespace="d", group="frozen", resource="s"}', values: 0x80}
  - {series: 'quorate_resource_restarts_total{cluster="c", node="a", namespace="d", resource="r"}', values: 0x40 1x40}
  promql_expr_test:
  - {expr: count by (alertname) (ALERTS), eval_time: 19m, exp_samples: []}

- name: a failover long ago is no news, a recent one is
  interval: 15s
  input_series:
  - {series: 'quorate_manager_leading', values: 1x200}
  - {series: 'quorate_group_last_failover_timestamp_seconds{cluster="c", namespace="d", group="never"}', values: 0x200}
  # In these tests time begins at 0.
  - {series: 'quorate_group_last_failover_timestamp_seconds{cluster="c", namespace="d", group="web"}', values: 0x80 1200x120}
  promql_expr_test:
  - {expr: 'ALERTS{alertname="QuorateGroupFailedOver", group="web"}', eval_time: 19m, exp_samples: []}
  - expr: count by (alertname, group) (ALERTS)
    eval_time: 21m
    exp_samples: [{labels: '{alertname="QuorateGroupFailedOver", group="web"}', value: 1}]
  - {expr: ALERTS, eval_time: 36m, exp_samples: []}

- name: the manager's clusters in trouble
  interval: 15s
  input_series:
  - {series: 'quorate_manager_leading{pod="a"}', values: 1x80}
  - {series: 'quorate_cluster_quorate{cluster="lost"}', values: 0x80}
  - {series: 'quorate_cluster_failures_left{cluster="lost"}', values: 0x80}
  - {series: 'quorate_cluster_quorate{cluster="weak"}', values: 1x80}
  - {series: 'quorate_cluster_failures_left{cluster="weak"}', values: 0x80}
  - {series: 'quorate_witness_state{cluster="weak", state="Failed"}', values: 1x80}
  - {series: 'quorate_network_state{cluster="weak", network="n", state="Partitioned"}', values: 1x80}
  - {series: 'quorate_node_state{cluster="weak", node="dead", state="Down"}', values: 1x80}
  - {series: 'quorate_node_agent_disconnected{cluster="weak", node="mute"}', values: 1x80}
  - {series: 'quorate_node_host_problem{cluster="weak", node="full", reason="StateDiskFull"}', values: 1x80}
  - {series: 'quorate_node_warning{cluster="weak", node="full", reason="DataDiskFull"}', values: 1x80}
  - {series: 'quorate_node_warning{cluster="weak", node="old", reason="CertificateExpiring"}', values: 1x80}
  - {series: 'quorate_node_host_problem{cluster="weak", node="loud", reason="LogFlood"}', values: 1x80}
  - {series: 'quorate_node_autonomy_problem{cluster="weak", node="walled", reason="MeshBlocked"}', values: 1x80}
  - {series: 'quorate_node_state{cluster="weak", node="unscraped", state="Up"}', values: 1x80}
  - {series: 'quorate_group_state{cluster="weak", namespace="d", group="web", state="Failed"}', values: 1x80}
  - {series: 'quorate_group_wanted_online{cluster="weak", namespace="d", group="web"}', values: 1x80}
  - {series: 'quorate_group_online{cluster="weak", namespace="d", group="web"}', values: 0x80}
  - {series: 'quorate_group_maintenance{cluster="weak", namespace="d", group="web"}', values: 0x80}
  - {series: 'quorate_group_unsafe_fencing{cluster="weak", namespace="d", group="web"}', values: 1x80}
  - {series: 'quorate_balancer_wanted_online{cluster="weak", namespace="d", group="web", resource="s"}', values: 1x80}
  - {series: 'quorate_balancer_members_online{cluster="weak", namespace="d", group="web", resource="s"}', values: 0x80}
  - {series: 'quorate_balancer_wanted_online{cluster="weak", namespace="d", group="web", resource="well"}', values: 1x80}
  - {series: 'quorate_balancer_members_online{cluster="weak", namespace="d", group="web", resource="well"}', values: 1x80}
  - {series: 'quorate_group_has_primary{cluster="weak", namespace="d", group="web"}', values: 0x80}
  - {series: 'quorate_group_has_fit_replica{cluster="weak", namespace="d", group="web"}', values: 0x80}
  - {series: 'quorate_group_has_primary{cluster="weak", namespace="d", group="alone"}', values: 1x80}
  - {series: 'quorate_group_has_fit_replica{cluster="weak", namespace="d", group="alone"}', values: 0x80}
  - {series: 'quorate_group_has_primary{cluster="weak", namespace="d", group="paired"}', values: 1x80}
  - {series: 'quorate_group_has_fit_replica{cluster="weak", namespace="d", group="paired"}', values: 1x80}
  promql_expr_test:
  - expr: count by (alertname, cluster, node, group) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="QuorateQuorumLost", cluster="lost"}', value: 1}
    - {labels: '{alertname="QuorateQuorumAtRisk", cluster="weak"}', value: 1}
    - {labels: '{alertname="QuorateWitnessLost", cluster="weak"}', value: 1}
    - {labels: '{alertname="QuorateNetworkDegraded", cluster="weak"}', value: 1}
    - {labels: '{alertname="QuorateNodeDown", cluster="weak", node="dead"}', value: 1}
    - {labels: '{alertname="QuorateAgentDisconnected", cluster="weak", node="mute"}', value: 1}
    - {labels: '{alertname="QuorateNodeDiskProblem", cluster="weak", node="full"}', value: 1}
    - {labels: '{alertname="QuorateDataDiskFull", cluster="weak", node="full"}', value: 1}
    - {labels: '{alertname="QuorateCertificateExpiring", cluster="weak", node="old"}', value: 1}
    - {labels: '{alertname="QuorateNodeLogProblem", cluster="weak", node="loud"}', value: 1}
    - {labels: '{alertname="QuorateAutonomyProblem", cluster="weak", node="walled"}', value: 1}
    - {labels: '{alertname="QuorateAgentMetricsMissing", cluster="weak", node="unscraped"}', value: 1}
    - {labels: '{alertname="QuorateGroupFailed", cluster="weak", group="web"}', value: 1}
    - {labels: '{alertname="QuorateGroupOffline", cluster="weak", group="web"}', value: 1}
    - {labels: '{alertname="QuorateUnsafeFencing", cluster="weak", group="web"}', value: 1}
    - {labels: '{alertname="QuorateBalancerUnanswered", cluster="weak", group="web"}', value: 1}
    - {labels: '{alertname="QuorateNoPrimary", cluster="weak", group="web"}', value: 1}
    - {labels: '{alertname="QuorateNoFitReplica", cluster="weak", group="alone"}', value: 1}

- name: archives and replicas; a burst fires nothing, and a move does not reset an alert
  interval: 15s
  input_series:
  - {series: 'quorate_manager_leading{pod="a"}', values: 1x80}
  - {series: 'quorate_instance_archive_failing{resource="moved", node="a"}', values: 1x70 stale}
  - {series: 'quorate_instance_archive_failing{resource="moved", node="b"}', values: _x71 1x9}
  - {series: 'quorate_instance_archive_failing{resource="burst", node="a"}', values: 0x70 1x9}
  - {series: 'quorate_instance_archive_failing{resource="repaired", node="a"}', values: 1x70 0x9}
  - {series: 'quorate_instance_archive_pending_files{resource="slow", node="a"}', values: 32x80}
  - {series: 'quorate_instance_archive_pending_files{resource="burst", node="a"}', values: 16x50 512x29}
  - {series: 'quorate_instance_lag_bytes{resource="slow", node="b"}', values: 268435456x80}
  - {series: 'quorate_instance_lag_bytes{resource="burst", node="b"}', values: 134217728x50 1073741824x29}
  promql_expr_test:
  - expr: count by (alertname, resource, node) (ALERTS{alertstate="firing"})
    eval_time: 20m
    exp_samples:
    - {labels: '{alertname="QuorateArchiveFailing", resource="moved"}', value: 1}
    - {labels: '{alertname="QuorateArchiveBacklog", resource="slow"}', value: 1}
    - {labels: '{alertname="QuorateReplicationLag", resource="slow", node="b"}', value: 1}

- name: agents in trouble, while no manager is there at all
  interval: 15s
  input_series:
  - {series: 'quorate_guard_active{cluster="c", node="a", guard="guardian"}', values: 0x80}
  - {series: 'quorate_groups_running{cluster="c", node="a"}', values: 1x80}
  - {series: 'quorate_link_lost_total{cluster="c", node="a", peer="b", network="n"}', values: 0+15x80}
  - {series: 'quorate_link_received_total{cluster="c", node="a", peer="b", network="n"}', values: 0+135x80}
  - {series: 'quorate_resource_restarts_total{cluster="c", node="a", namespace="d", group="g", resource="r"}', values: 0x20 0+1x60}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="QuorateNoLeader"}', value: 1}
    - {labels: '{alertname="QuorateGuardianMissing"}', value: 1}
    - {labels: '{alertname="QuorateHeartbeatLoss"}', value: 1}
    - {labels: '{alertname="QuorateResourceRestarting"}', value: 1}

- name: two managers and none that leads
  interval: 15s
  input_series:
  - {series: 'quorate_manager_leading{pod="a"}', values: 0x20}
  - {series: 'quorate_manager_leading{pod="b"}', values: 0x20}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 3m
    exp_samples: [{labels: '{alertname="QuorateNoLeader"}', value: 1}]

- name: a lasting warning of status fires, and a notice does not
  interval: 1m
  input_series:
  - {series: 'quorate_problems{cluster="c", reason="HostDiffers", severity="Warning"}', values: 1x20}
  - {series: 'quorate_problems{cluster="c", reason="NoMargin", severity="Notice"}', values: 1x20}
  promql_expr_test:
  - expr: count by (alertname, reason) (ALERTS{alertname="QuorateProblem", alertstate="firing"})
    eval_time: 17m
    exp_samples:
    - {labels: '{alertname="QuorateProblem", reason="HostDiffers"}', value: 1}
