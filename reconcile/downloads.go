package reconcile

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"waybill/carrier/invoice"
)

// parcelSums hashes what an invoice bills for each parcel, in constant memory. Each amount is multiplied by a hash of its
// tracking number, so the sum does not depend on how a parcel's amount is divided into lines.
type parcelSums struct {
	lines, informative int64
	// weight is the hash of number, which is the previous line's.
	number string
	weight int64
}

func (s *parcelSums) add(l invoice.Line) {
	if number := cmp.Or(l.TrackingNo, l.MasterTrackingNo); number != s.number || s.weight == 0 {
		hash := sha256.Sum256([]byte(bare(number)))
		s.number, s.weight = number, int64(binary.BigEndian.Uint64(hash[:])|1) //nolint:gosec // G115: a hash.
	}
	if l.Informative {
		s.informative += s.weight * l.Amount.Cents
	} else {
		s.lines += s.weight * l.Amount.Cents
	}
}

// DigestParcels returns a hash of the lines that were added and count. It is equal for copies that bill each parcel the same sum.
func (c *Copy) DigestParcels() int64 {
	if c.Counted().Count > c.Lines.Count {
		return c.parcels.lines + c.parcels.informative
	}
	return c.parcels.lines
}

// withoutSummaries drops each summary that agrees with a detailed version, unless a person has accepted the summary.
func (r Resolver) withoutSummaries(versions []*Version, out *Resolution) []*Version {
	return filter(versions, func(v *Version) bool {
		if r.choice(v) > 0 || !slices.ContainsFunc(versions, v.summarises) {
			return true
		}
		for _, c := range v.Parts {
			out.Findings = append(out.Findings, c.Resent(c.File))
		}
		return false
	})
}

// summarises reports whether v only adds up the charges of each parcel of another version.
func (v *Version) summarises(other *Version) bool {
	return v.Parts[0].Summary && !other.Parts[0].Summary && v.Foots() && other.Foots() && v.Date == other.Date &&
		v.parcelDigest() != 0 && v.parcelDigest() == other.parcelDigest()
}

// parcelDigest is 0 if the parts overlap.
func (v *Version) parcelDigest() (digest int64) {
	if v.Merged {
		return 0
	}
	for _, c := range v.Parts {
		digest += c.ParcelDigest
	}
	return digest
}
