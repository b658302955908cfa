# Prometheus alerting rules. Unlike a node's own notifications, they can report that the node is down. They expect the
# job name weightswarm; docs/monitoring.md shows the lines for prometheus.yml.
groups:
  - name: weightswarm
    rules:
      - alert: WeightSwarmDown
        expr: up{job="weightswarm"} == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The node on {{ $labels.instance }} is down"
          description: "Start it with `sudo systemctl start weightswarm`; its log says why it ended."

      # The node leaves out models that are being repaired, that wait for a sleeping machine, or whose single copy you
      # have acknowledged. The second sum is for daemons older than 0.3.0.
      - alert: WeightSwarmLastCopy
        expr: >-
          (sum by(job, instance) (weightswarm_last_copy_models) or
          sum by(job, instance) (weightswarm_models{risk="lost"} or (weightswarm_models{risk="critical"}
          unless on(job, instance) weightswarm_troubles{name="single-copy"} > 0))) > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "Models with one copy or none: {{ $value }}"
          description: "`weightswarm health` names them, and `weightswarm why MODEL` what is in the way of more."

      # A problem is deferred while it may be no more than an ordinary night.
      - alert: WeightSwarmDanger
        expr: weightswarm_troubles{gravity="danger"} > 0 unless weightswarm_troubles <= weightswarm_troubles_deferred
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }}"
          description: "Copies are in danger: `weightswarm status` gives the fix."

      - alert: WeightSwarmNeedsYou
        expr: weightswarm_troubles{gravity="attention"} > 0 unless weightswarm_troubles <= weightswarm_troubles_deferred
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }}"
          description: "`weightswarm status` gives the fix."

      - alert: WeightSwarmNotChecked
        expr: time() - weightswarm_oldest_check_timestamp_seconds > 36 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Copies on {{ $labels.instance }} were not checked for {{ $value | humanizeDuration }}"
          description: "`weightswarm verify` checks them now."

      - alert: WeightSwarmPaused
        expr: weightswarm_paused == 1
        for: 2d
        labels: {severity: warning}
        annotations:
          summary: "The node on {{ $labels.instance }} has rested for two days"
          description: "`weightswarm resume` lets it go on; `weightswarm status` says why it rests."
