# Prints make help from the "##@ heading" and "target: ## text" lines of the makefiles. A "##< FILE" line stands for a table of suites.
function entry(target, text) {
  if (!listed[target]++) printf "  %-32s %s\n", target, text
}
/^##@ / { printf "%s%s\n", (headings++ ? "\n" : ""), substr($0, 5) }
/^##< / {
  while ((getline row <$2) > 0) if (row ~ /^test/ && split(row, cell, / *[|] */)) entry(cell[1], cell[5])
}
/^[a-z0-9-]+:.*## / { entry(substr($0, 1, index($0, ":") - 1), substr($0, index($0, "## ") + 3)) }
