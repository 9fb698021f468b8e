---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations: {kustomize.toolkit.fluxcd.io/prune: disabled, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  name: logrequests.quorate.io
spec:
  group: quorate.io
  names:
    kind: LogRequest
    listKind: LogRequestList
    plural: logrequests
    shortNames:
    - qlog
    singular: logrequest
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.resourceName
      name: Resource
      type: string
    - jsonPath: .spec.nodeName
      name: Node
      type: string
    - jsonPath: .status.result
      name: Result
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          LogRequest asks one node's agent for the last output of a Resource in the same namespace. kubectl quorate logs and the console
          create one, read the answer and delete it. The agent deletes a request that is left over after a minute.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: spec is the request.
            properties:
              nodeName:
                description: nodeName is the Node whose agent answers.
                maxLength: 63
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              publicKey:
                description: |-
                  publicKey is the X25519 key for which the agent encrypts the output, so that etcd, its backups and audit logs never hold
                  readable output.
                format: byte
                maxLength: 44
                minLength: 44
                type: string
              resourceName:
                description: resourceName is the name of a Resource in the request's
                  namespace.
                maxLength: 63
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              tailLines:
                description: tailLines is the number of lines to return. An answer
                  holds at most 128 KiB of output.
                format: int32
                maximum: 10000
                minimum: 1
                type: integer
            required:
            - nodeName
            - publicKey
            - resourceName
            - tailLines
            type: object
            x-kubernetes-validations:
            - message: resourceName, nodeName and tailLines are immutable
              rule: self.resourceName == oldSelf.resourceName && self.nodeName ==
                oldSelf.nodeName && self.tailLines == oldSelf.tailLines
          status:
            description: status is the agent's answer.
            properties:
              message:
                description: message says why the request failed.
                maxLength: 1024
                type: string
              output:
                description: |-
                  output is encrypted for spec.publicKey with HPKE (RFC 9180): DHKEM(X25519), HKDF-SHA256 and AES-256-GCM, with the request's
                  UID as info.
                format: byte
                maxLength: 180000
                type: string
              result:
                description: |-
                  result is empty until the agent has answered. Truncated means that the size limit left out older lines. NotApplicable means
                  that the resource has no processes that write output.
                enum:
                - Returned
                - Truncated
                - NotApplicable
                - Failed
                type: string
            type: object
        required:
        - spec
        type: object
    selectableFields:
    - jsonPath: .spec.nodeName
    served: true
    storage: true
    subresources:
      status: {}
