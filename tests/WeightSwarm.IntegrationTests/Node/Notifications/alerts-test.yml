# For promtool: each rule of deploy/alerts.yml fires when it should, and not before.
rule_files: [../../../../deploy/alerts.yml]
evaluation_interval: 5m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="weightswarm", instance="nas"}', values: '1x10 0x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: WeightSwarmDown}
      - eval_time: 30m
        alertname: WeightSwarmDown
        exp_alerts:
          - exp_labels: {severity: critical, job: weightswarm, instance: nas}
            exp_annotations:
              summary: "The node on nas is down"
              description: "Start it with `sudo systemctl start weightswarm`; its log says why it ended."

  - interval: 1m
    input_series:
      - {series: 'weightswarm_models{job="weightswarm", instance="nas", risk="critical"}', values: '2x100'}
      - {series: 'weightswarm_models{job="weightswarm", instance="nas", risk="lost"}', values: '1x100'}
      - {series: 'weightswarm_models{job="weightswarm", instance="nas", risk="safe"}', values: '9x100'}
    alert_rule_test:
      - {eval_time: 55m, alertname: WeightSwarmLastCopy}
      - eval_time: 65m
        alertname: WeightSwarmLastCopy
        exp_alerts:
          - exp_labels: {severity: critical, job: weightswarm, instance: nas}
            exp_annotations:
              summary: "Models with one copy or none: 3"
              description: "`weightswarm health` names them, and `weightswarm why MODEL` what is in the way of more."

  - interval: 1m
    input_series:
      - {series: 'weightswarm_models{job="weightswarm", instance="nas", risk="critical"}', values: '2x200'}
      - {series: 'weightswarm_models{job="weightswarm", instance="nas", risk="lost"}', values: '0x100 1x100'}
      - {series: 'weightswarm_troubles{job="weightswarm", instance="nas", name="single-copy"}', values: '1x200'}
    alert_rule_test:
      - {eval_time: 90m, alertname: WeightSwarmLastCopy}
      - eval_time: 180m
        alertname: WeightSwarmLastCopy
        exp_alerts:
          - exp_labels: {severity: critical, job: weightswarm, instance: nas}
            exp_annotations:
              summary: "Models with one copy or none: 1"
              description: "`weightswarm health` names them, and `weightswarm why MODEL` what is in the way of more."

  - interval: 1m
    input_series:
      - {series: 'weightswarm_troubles{instance="nas", name="disk-fails", gravity="danger"}', values: '1x30 _x30'}
      - {series: 'weightswarm_troubles{instance="nas", name="disk-full", gravity="attention"}', values: '1x30 _x30'}
      - {series: 'weightswarm_troubles{instance="nas", name="ports-closed", gravity="note"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 4m, alertname: WeightSwarmDanger}
      - eval_time: 6m
        alertname: WeightSwarmDanger
        exp_alerts:
          - exp_labels: {severity: critical, instance: nas, name: disk-fails, gravity: danger}
            exp_annotations:
              summary: "disk-fails on nas"
              description: "Copies are in danger: `weightswarm status` gives the fix."
      - {eval_time: 14m, alertname: WeightSwarmNeedsYou}
      - eval_time: 16m
        alertname: WeightSwarmNeedsYou
        exp_alerts:
          - exp_labels: {severity: warning, instance: nas, name: disk-full, gravity: attention}
            exp_annotations:
              summary: "disk-full on nas"
              description: "`weightswarm status` gives the fix."
      - {eval_time: 50m, alertname: WeightSwarmDanger}
      - {eval_time: 50m, alertname: WeightSwarmNeedsYou}

  # An ordinary night, and then the other member stays away.
  - interval: 1m
    input_series:
      - {series: 'weightswarm_models{job="weightswarm", instance="nas", risk="critical"}', values: '2x200'}
      - {series: 'weightswarm_last_copy_models{job="weightswarm", instance="nas"}', values: '0x100 2x100'}
      - {series: 'weightswarm_troubles{name="model-at-risk", gravity="danger"}', values: '2x200'}
      - {series: 'weightswarm_troubles_deferred{name="model-at-risk", gravity="danger"}', values: '2x100 1x100'}
      - {series: 'weightswarm_troubles{name="nobody-online", gravity="attention"}', values: '1x200'}
      - {series: 'weightswarm_troubles_deferred{name="nobody-online", gravity="attention"}', values: '1x200'}
    alert_rule_test:
      - {eval_time: 90m, alertname: WeightSwarmLastCopy}
      - {eval_time: 90m, alertname: WeightSwarmDanger}
      - {eval_time: 90m, alertname: WeightSwarmNeedsYou}
      - eval_time: 180m
        alertname: WeightSwarmLastCopy
        exp_alerts:
          - exp_labels: {severity: critical, job: weightswarm, instance: nas}
            exp_annotations:
              summary: "Models with one copy or none: 2"
              description: "`weightswarm health` names them, and `weightswarm why MODEL` what is in the way of more."
      - eval_time: 180m
        alertname: WeightSwarmDanger
        exp_alerts:
          - exp_labels: {severity: critical, name: model-at-risk, gravity: danger}
            exp_annotations:
              summary: "model-at-risk on "
              description: "Copies are in danger: `weightswarm status` gives the fix."

  # Time begins at 0 here: the oldest part was read 35 days before that.
  - interval: 5m
    input_series:
      - {series: 'weightswarm_oldest_check_timestamp_seconds{instance="nas"}', values: '-3024000x350'}
    alert_rule_test:
      - {eval_time: 23h, alertname: WeightSwarmNotChecked}
      - eval_time: 26h
        alertname: WeightSwarmNotChecked
        exp_alerts:
          - exp_labels: {severity: warning, instance: nas}
            exp_annotations:
              summary: "Copies on nas were not checked for 36d 2h 0m 0s"
              description: "`weightswarm verify` checks them now."

  - interval: 5m
    input_series:
      - {series: 'weightswarm_paused{instance="nas"}', values: '0x120 1x700'}
    alert_rule_test:
      - {eval_time: 50h, alertname: WeightSwarmPaused}
      - eval_time: 60h
        alertname: WeightSwarmPaused
        exp_alerts:
          - exp_labels: {severity: warning, instance: nas}
            exp_annotations:
              summary: "The node on nas has rested for two days"
              description: "`weightswarm resume` lets it go on; `weightswarm status` says why it rests."
