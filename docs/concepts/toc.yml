- name: Overview and FAQ
  href: overview.md
- name: Guarantees
  href: guarantees.md
- name: How Sched scales
  href: how-it-scales.md
- name: Clocks
  href: clocks.md
- name: Threat model
  href: threat-model.md
- name: Benchmarks
  href: benchmarks.md
- name: Comparison
  href: comparison.md
