package stamp

import "testing"

func TestRawStampIsInTheLastBlock(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, "truncate -s 2M image")
	for count := range uint64(2) {
		want := Stamp{Offset: 2<<20 - 4096, Count: count + 1}
		if got, err := AdvanceRaw(dir+"/image", "owner"); got != want || err != nil {
			t.Fatalf("got %+v, %v; want %+v", got, err, want)
		}
		if got, err := Read(t.Context(), dir+"/image", want.Offset, "owner"); got != want || err != nil {
			t.Fatalf("read %+v, %v; want %+v", got, err, want)
		}
	}
	shell(t, dir, "cmp -n $((2097152 - 4096)) image /dev/zero")
}

func TestRawStampLeavesOtherDataAlone(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, "truncate -s $((2097152 - 512)) image; printf 'EFI PART' >>image; truncate -s 2M image; cp image before")
	if _, err := AdvanceRaw(dir+"/image", "owner"); err == nil {
		t.Error("no error")
	}
	shell(t, dir, "cmp image before")
}
