# Prints make help from the "##@ heading" and "target: ## text" lines of the makefiles. A "##<" line stands for the targets
# in the variable "selections".
# The variable "only" limits the list to the targets that it names.
function entry(target, text) {
  if (only && !index(" " only " ", " " target " ")) return
  if (heading) printf "%s%s\n", (headings++ ? "\n" : ""), heading
  heading = ""
  if (!listed[target]++) printf (only ? "  %-10s %s\n" : "  %-32s %s\n"), target, text
}
/^##@ / { heading = substr($0, 5) }
/^##< / {
  for (i = 1; i <= split(selections, names, " "); i++) entry(names[i], "")
}
/^[a-z0-9-]+:.*## / { entry(substr($0, 1, index($0, ":") - 1), substr($0, index($0, "## ") + 3)) }
