// Package deletion deletes a group or a resource together with everything that depends on it. [NewPlan] is a pure function
// that lists the objects, and [Plan.Execute] deletes them through the API. The caller shows the plan and asks for confirmation.
//
// Only API objects are deleted. The agents stop the resources and leave the data on their disks untouched.
package deletion
