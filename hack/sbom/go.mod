// What writes the image's bill of materials, apart from the product's dependencies.
module github.com/quorate/quorate/hack/sbom

go 1.27.0

require github.com/CycloneDX/cyclonedx-go v0.12.0
