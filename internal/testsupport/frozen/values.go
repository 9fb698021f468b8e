package frozen

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Filled returns a T in which every exported field is set, so that omitempty hides none. Neighbouring numbers and strings
// differ. Lists and maps have one element. API objects inside a T have only metadata: they have samples of their own.
func Filled[T any]() *T {
	v := new(T)
	(&filler{}).fill(reflect.ValueOf(v).Elem(), nil)
	return v
}

type filler struct{ count uint8 }

func (f *filler) fill(v reflect.Value, parents []reflect.Type) {
	f.count = f.count%100 + 1
	if f.fillOpaque(v) || slices.Contains(parents, v.Type()) && v.Kind() != reflect.Struct {
		return
	}
	parents = append(parents, v.Type())
	switch kind := v.Kind(); {
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(f.count).Convert(v.Type()))
	case kind == reflect.Bool:
		v.SetBool(true)
	case kind == reflect.String:
		v.SetString(f.text())
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem(), parents)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		f.fill(v.Index(0), parents)
	case kind == reflect.Array:
		f.fill(v.Index(0), parents)
	case kind == reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		f.fill(key, parents)
		f.fill(value, parents)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case kind == reflect.Struct:
		f.fillStruct(v, parents)
	}
}

func (f *filler) fillStruct(v reflect.Value, parents []reflect.Type) {
	if meta := v.FieldByName("ObjectMeta"); meta.IsValid() && len(parents) > 1 {
		f.fill(meta, parents)
		return
	}
	for field, value := range v.Fields() {
		if field.IsExported() {
			f.fill(value, parents)
		} else if field.Anonymous && value.Kind() == reflect.Struct {
			f.fillStruct(value, parents)
		}
	}
}

func (f *filler) text() string { return "s" + strconv.Itoa(int(f.count)) }

// fillOpaque handles the types that cannot be filled field by field.
func (f *filler) fillOpaque(v reflect.Value) bool {
	address := netip.AddrFrom4([4]byte{192, 0, 2, f.count})
	switch p := v.Addr().Interface().(type) {
	case *time.Time:
		*p = time.Date(2026, time.January, 1, 0, int(f.count), 0, 0, time.UTC)
	case **time.Location:
		*p = time.UTC
	case *netip.Addr:
		*p = address
	case *netip.Prefix:
		*p = netip.PrefixFrom(address, 24)
	case *netip.AddrPort:
		*p = netip.AddrPortFrom(address, 53)
	case *json.RawMessage:
		*p = fmt.Appendf(nil, `{"raw":%d}`, f.count)
	case *resource.Quantity:
		*p = *resource.NewQuantity(int64(f.count)<<20, resource.BinarySI)
	case *metav1.ObjectMeta:
		*p = metav1.ObjectMeta{Name: f.text(), UID: "uid"}
	default:
		return false
	}
	return true
}

// values lists the non-zero exported fields of v as "Go path = value". It does not use JSON tags.
func values[T any](v T) []string {
	lines := describe("", reflect.ValueOf(v))
	slices.Sort(lines)
	return lines
}

func describe(path string, v reflect.Value) (lines []string) {
	if v.IsZero() {
		return nil
	}
	if text, ok := scalar(v); ok {
		return []string{path + " = " + text}
	}
	switch v.Kind() { //nolint:exhaustive // the other kinds are scalars or are never encoded
	case reflect.Pointer, reflect.Interface:
		return describe(path, v.Elem())
	case reflect.Slice, reflect.Array, reflect.Map:
		for key, value := range v.Seq2() {
			name, _ := scalar(key)
			lines = append(lines, describe(path+"["+name+"]", value)...)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.Anonymous {
				lines = append(lines, describe(path, value)...)
			} else if field.IsExported() {
				lines = append(lines, describe(path+"."+field.Name, value)...)
			}
		}
	}
	return lines
}

func scalar(v reflect.Value) (string, bool) {
	switch {
	case !v.CanInterface():
		return "", false
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10), true
	case v.CanUint():
		return strconv.FormatUint(v.Uint(), 10), true
	case v.Kind() == reflect.String:
		return strconv.Quote(v.String()), true
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return fmt.Sprintf("%+q", v.Bytes()), true
	}
	switch x := v.Interface().(type) {
	case time.Time:
		return x.UTC().Format(time.RFC3339Nano), true
	case resource.Quantity:
		return x.String(), true
	case netip.Addr, netip.Prefix, netip.AddrPort, *time.Location:
		return fmt.Sprint(x), true
	}
	if v.Kind() == reflect.Bool || v.CanFloat() {
		return fmt.Sprint(v), true
	}
	return "", false
}
