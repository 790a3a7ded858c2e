# Ten workers for `lockstep sweep --via nats://nats:4222`. They end after five minutes without work.
# The image is yours: Node 22 and `npm install --global` of this package. All workers and the sweep
# need the same build of lockstep.
apiVersion: batch/v1
kind: Job
metadata:
  name: lockstep-workers
spec:
  parallelism: 10
  # A worker that is evicted starts again. Its seeds are played by another one in the meantime.
  backoffLimit: 100
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: worker
          image: lockstep:0.1.0
          command: [lockstep, worker, --via, 'nats://nats:4222', --cores, '2', --idle, 5m]
          env:
            - name: NATS_CREDS
              value: /nats/user.creds
          resources:
            requests: { cpu: '2', memory: 1Gi }
            limits: { memory: 3Gi }
          volumeMounts:
            - { name: nats, mountPath: /nats, readOnly: true }
      volumes:
        - name: nats
          secret: { secretName: nats-user }
