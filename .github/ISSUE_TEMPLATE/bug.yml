name: Bug report
description: Drover does something else than its manual says.
body:
  - type: markdown
    attributes:
      value: |
        Report a vulnerability in private, as SECURITY.md says. Remove tokens, keys and passwords from all that you paste.
  - type: textarea
    id: steps
    attributes:
      label: What did you do?
      description: The commands, and the smallest job file or configuration that shows the fault.
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: What happened, and what did you expect?
      description: For a job, add the output of `drover job explain NAME`. For an agent, add its log from that time.
    validations:
      required: true
  - type: textarea
    id: version
    attributes:
      label: The output of `drover version`
      render: text
    validations:
      required: true
  - type: textarea
    id: attention
    attributes:
      label: The output of `drover operator attention`
      render: text
  - type: input
    id: machines
    attributes:
      label: Your machines
      placeholder: Three with Debian 13 on ARM64, with Docker and ufw
