package overview

import (
	"cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
)

const reasonArchiveFailing = "ArchiveFailing"

// archiveFails does not rely on the reason alone, because any other reason takes precedence.
func archiveFails(i *v1alpha1.ResourceInstance) bool {
	return i.Reason == reasonArchiveFailing || i.Archive != nil && i.Archive.Failing
}

func archiveFinding(s subject, i *v1alpha1.ResourceInstance) Finding {
	return s.has(problem.Instance.Find(reasonArchiveFailing), s.Resource+" on "+i.Node+": "+archiveNote(i))
}

// archiveNote describes the instance's log archiving; it is empty if there is none.
func archiveNote(i *v1alpha1.ResourceInstance) string {
	var note string
	switch {
	case archiveFails(i):
		note = "archiving fails"
	case i.Archive != nil:
		note = "archiving"
	default:
		return ""
	}
	archive := cmp.Or(i.Archive, &v1alpha1.ArchiveStatus{Message: i.Message})
	if archive.Pending > 0 {
		note += ", at least " + Count(int(archive.Pending), "file") + " pending"
	}
	return withDetail(note, archive.Message)
}

func withDetail(text, detail string) string {
	if detail == "" {
		return text
	}
	return text + ": " + detail
}
