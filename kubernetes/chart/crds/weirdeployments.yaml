# Generated from package api by: go test ./api -rewrite
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: weirdeployments.weirstream.github.io
spec:
  group: weirstream.github.io
  names:
    kind: WeirDeployment
    plural: weirdeployments
    shortNames:
    - weirdep
    singular: weirdeployment
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.jobStatus.state
      name: Job Status
      type: string
    - jsonPath: .status.lifecycleState
      name: Lifecycle State
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            properties:
              flinkConfiguration:
                description: Settings of the nodes, the job and the operator, under
                  Flink's or Weir's keys. They may be nested.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              flinkVersion:
                description: Has no effect.
                type: string
              image:
                description: An image whose entry point is the weir binary.
                type: string
              imagePullPolicy:
                enum:
                - Always
                - IfNotPresent
                - Never
                type: string
              ingress:
                description: An Ingress for the web UI and the REST API.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    type: object
                  className:
                    type: string
                  labels:
                    additionalProperties:
                      type: string
                    type: object
                  template:
                    description: Its host, path or both, in which {{name}} and {{namespace}}
                      are replaced.
                    type: string
                  tls:
                    items:
                      properties:
                        hosts:
                          items:
                            type: string
                          type: array
                        secretName:
                          type: string
                      type: object
                    type: array
                required:
                - template
                type: object
              job:
                description: The job. A WeirDeployment without one is a session cluster.
                properties:
                  allowNonRestoredState:
                    description: Allows an upgrade to drop state.
                    type: boolean
                  args:
                    description: The parameters of a Go job, as --name value or name=value,
                      or the arguments of a Python program.
                    items:
                      type: string
                    type: array
                  autoscalerResetNonce:
                    description: 'Has no effect: each upgrade starts with the parallelism
                      of the spec.'
                    format: int64
                    type: integer
                  blueGreen:
                    description: If present, the old version of the job runs until
                      the new one has caught up.
                    properties:
                      maxPendingRecords:
                        description: How many more records may be pending at its sources
                          than at those of the old version. The default is 1000.
                        format: int64
                        type: integer
                      maxWatermarkLag:
                        description: How far its watermark may be behind that of the
                          old version. The default is 5s.
                        type: string
                    type: object
                  checkpointTriggerNonce:
                    description: A new value takes a checkpoint.
                    format: int64
                    type: integer
                  entryClass:
                    description: The name of a job in the executable, or without jarURI
                      in the image's binary.
                    type: string
                  initialSavepointPath:
                    description: The savepoint to start from, until the job has a
                      checkpoint of its own.
                    type: string
                  jarURI:
                    description: 'The job''s file, as local:///path in the JobManager''s
                      container or as an HTTP URL: a .sql file, a .py file, a pipeline
                      file (.yaml) or a Go executable.'
                    type: string
                  parallelism:
                    description: The number of subtasks of each operator.
                    format: int32
                    maximum: 32768
                    minimum: 0
                    type: integer
                  savepointRedeployNonce:
                    description: A new value discards the job's state and starts it
                      from initialSavepointPath.
                    format: int64
                    type: integer
                  savepointTriggerNonce:
                    description: A new value takes a savepoint.
                    format: int64
                    type: integer
                  sql:
                    description: A SQL script with one INSERT or one statement set,
                      instead of jarURI.
                    type: string
                  state:
                    description: Whether the job should run. The default is running.
                    enum:
                    - running
                    - suspended
                    type: string
                  upgradeMode:
                    description: How the job's state is carried over a change of the
                      spec. The default is stateless.
                    enum:
                    - stateless
                    - savepoint
                    - last-state
                    type: string
                type: object
              jobManager:
                properties:
                  podTemplate:
                    description: A template that is merged over spec.podTemplate.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  replicas:
                    description: The number of JobManagers, or the least number of
                      TaskManagers.
                    format: int32
                    maximum: 32768
                    minimum: 0
                    type: integer
                  resource:
                    description: 'Flink''s older form of resources: cpu, memory and
                      ephemeralStorage.'
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  resources:
                    description: The container's requests and limits.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
              logConfiguration:
                additionalProperties:
                  type: string
                description: 'Has no effect: set weir.log.level and weir.log.levels.'
                type: object
              mode:
                description: 'Has no effect: the operator always creates the pods.'
                enum:
                - native
                - standalone
                type: string
              podTemplate:
                description: A template for all pods. The node's container is flink-main-container.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              restartNonce:
                description: A new value restarts the job according to its upgradeMode,
                  and replaces the pods of a WeirDeployment.
                format: int64
                type: integer
              serviceAccount:
                description: The service account of the pods. They need no access
                  to the Kubernetes API.
                type: string
              taskManager:
                properties:
                  maxReplicas:
                    description: The highest number of TaskManagers. By default there
                      is no limit.
                    format: int32
                    maximum: 32768
                    minimum: 0
                    type: integer
                  podTemplate:
                    description: A template that is merged over spec.podTemplate.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  replicas:
                    description: The number of JobManagers, or the least number of
                      TaskManagers.
                    format: int32
                    maximum: 32768
                    minimum: 0
                    type: integer
                  resource:
                    description: 'Flink''s older form of resources: cpu, memory and
                      ephemeralStorage.'
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  resources:
                    description: The container's requests and limits.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
            type: object
            x-kubernetes-validations:
            - message: 'spec.job cannot be added or removed: create another resource'
              rule: has(self.job) == has(oldSelf.job)
          status:
            properties:
              conditions:
                description: Ready, Running, SpecValid, and after an outage APIServerReachable.
                items:
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      type: string
                    observedGeneration:
                      format: int64
                      type: integer
                    reason:
                      type: string
                    status:
                      type: string
                    type:
                      type: string
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  - message
                  type: object
                type: array
              error:
                description: What is wrong, if anything is.
                type: string
              jobManagerDeploymentStatus:
                description: READY, DEPLOYING, ERROR or MISSING.
                type: string
              jobStatus:
                properties:
                  checkpointInfo:
                    properties:
                      lastCheckpoint:
                        description: The newest checkpoint that the operator has seen.
                        properties:
                          location:
                            type: string
                          timeStamp:
                            format: int64
                            type: integer
                          triggerNonce:
                            description: The last value of the trigger nonce that
                              has been served.
                            format: int64
                            type: integer
                        type: object
                    type: object
                  jobId:
                    type: string
                  jobName:
                    type: string
                  savepointInfo:
                    properties:
                      lastSavepoint:
                        description: The last savepoint that savepointTriggerNonce
                          has asked for.
                        properties:
                          location:
                            type: string
                          timeStamp:
                            format: int64
                            type: integer
                          triggerNonce:
                            description: The last value of the trigger nonce that
                              has been served.
                            format: int64
                            type: integer
                        type: object
                    type: object
                  state:
                    description: Flink's name of the job's state, or RECONCILING while
                      it is unknown.
                    type: string
                  upgradeSavepointPath:
                    description: The savepoint or checkpoint that the job resumes
                      from, or has resumed from.
                    type: string
                type: object
              lifecycleState:
                description: CREATED, UPGRADING, DEPLOYED, STABLE, SUSPENDED, ROLLING_BACK,
                  ROLLED_BACK, FAILED or DELETING.
                type: string
              observedGeneration:
                format: int64
                type: integer
              operator:
                description: 'The operator''s record of what it has started. It is
                  not an API: do not edit it.'
                type: object
                x-kubernetes-preserve-unknown-fields: true
              reconciliationStatus:
                properties:
                  lastReconciledSpec:
                    description: The last valid spec, as JSON.
                    type: string
                  lastStableSpec:
                    description: The last spec whose job has completed a checkpoint,
                      as JSON. A rollback returns to it.
                    type: string
                  reconciliationTimestamp:
                    description: The time from which the readiness timeout counts.
                    format: int64
                    type: integer
                  rollbackReason:
                    type: string
                  state:
                    description: UPGRADING, DEPLOYED, ROLLING_BACK or ROLLED_BACK.
                    type: string
                type: object
              taskManager:
                properties:
                  labelSelector:
                    type: string
                  replicas:
                    format: int32
                    maximum: 32768
                    minimum: 0
                    type: integer
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.taskManager.labelSelector
        specReplicasPath: .spec.taskManager.replicas
        statusReplicasPath: .status.taskManager.replicas
      status: {}
