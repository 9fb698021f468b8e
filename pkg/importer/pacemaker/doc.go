// Package pacemaker converts the configuration of a Pacemaker cluster (its CIB and corosync.conf) to Quorate's objects. It is pure:
// bytes in, objects and a report out.
//
// # Steps
//
//  1. Parse the XML, and apply templates, inheritance and defaults.
//  2. Add up the location constraints, and make the Nodes with their fencing.
//  3. Divide the resources into units. A unit becomes one ResourceGroup.
//  4. Decide the fate of each primitive: a Resource, part of another Resource, or dropped.
//  5. Translate the constraints between resources, now that it is known which of them exist.
//  6. Keep everything Offline that needs something that is dropped, stopped or Offline.
//  7. Make the groups and the Cluster, report what is left, and validate the result.
//
// # Nothing is lost silently
//
// Every element and attribute of the configuration starts as unconsumed, and the last step reports those that still are. So an
// unknown setting needs no code to be reported. Code that handles a setting must follow these rules:
//
//   - get and value only look at a setting. take consumes it, and is for a value that reaches the manifests or the report.
//   - Give up a primitive with drop, a mandatory constraint with lose, and anything else with omit. They quote the whole element,
//     including the values that were already taken.
//   - Print a user's value only through setting, quote or tell, which hide secrets.
//
// TestEveryChangeShows checks these rules with random changes.
//
// # Semantics
//
// The semantics are those of Pacemaker Explained and of Pacemaker's scheduler; test/pacemaker compares the results with crm_simulate.
// INFINITY is 1,000,000, -INFINITY wins over everything, and a node whose sum is below zero never runs the resource.
package pacemaker
