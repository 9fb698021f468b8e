// Package strays checks resources on the nodes where they should be stopped. It asks the types to prevent starts outside the
// cluster's control, stops the copies that start anyway, and reports them as problems of the Node. It only reports a unit,
// address or mount that package history does not show to be Quorate's on this host.
//
// The monitor alone knows what runs here by right. Every call of a type goes through monitor.Exclusive, so outdated objects
// cannot make this package stop such a resource.
package strays
