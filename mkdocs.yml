# The manual's site: `make docs`. The navigation comes from the table in docs/README.md.
site_name: Gantry
site_url: !ENV [SITE_URL, ""]
site_dir: build/site
hooks: [tools/site/hooks.py]

# No web fonts and no repo_url: the theme would load both from other hosts.
theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}

plugins:
  - search:
      separator: '[\s\u200b\-,:=\[\]()"`/，。：；、（）]+|\.(?!\d)'  # jieba puts U+200B between Chinese words.

markdown_extensions:
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # GitHub's anchors
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}

validation:
  absolute_links: warn
  anchors: warn
  unrecognized_links: warn
