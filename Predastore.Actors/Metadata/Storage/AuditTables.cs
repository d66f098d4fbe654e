using System.Buffers.Binary;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Reads the audit. All rows are numbered in one sequence. Those of feature level 2 lie in one ring, and later ones in one ring
/// for each <see cref="AuditKind"/>.
/// </summary>
/// <param name="view">What is read; the caller disposes it.</param>
internal sealed class AuditTables(IKvView view)
{
    /// <summary>How many rows of a kind were ever written.</summary>
    public ulong Count(AuditKind kind)
        => view.Get(KeySchema.AuditCount(kind)) is { } value ? BinaryPrimitives.ReadUInt64BigEndian(value) : 0;

    /// <summary>The rows that are kept and have a lower number, newest first.</summary>
    public IEnumerable<AuditRow> Before(ulong number)
    {
        List<Ring> rings = [];
        ulong early = new IdentityTables(view).Newest().Audits;
        foreach (AuditKind kind in Enum.GetValues<AuditKind>())
        {
            ulong count = Count(kind);
            rings.Add(new Ring(nth => Row(KeySchema.Audit(kind, nth)), count, KeySchema.AuditRowsOfKindMax, number));
            early -= count;
        }

        rings.Add(new Ring(nth => Row(KeySchema.Audit(nth)), early, KeySchema.AuditRowsMax, number));
        while (rings.MaxBy(ring => ring.Current?.Number ?? 0) is { Current: { } row } newest)
        {
            yield return row;
            newest.StepBack();
        }
    }

    private AuditRow Row(byte[] key)
        => AuditRow.Parser.ParseFrom(view.Get(key) ?? throw new InvalidDataException("an audit log record is missing"));

    // Walks one ring backwards, from its newest row below a number.
    private sealed class Ring
    {
        private readonly Func<ulong, AuditRow> _read;
        private readonly ulong _forgotten;
        private ulong _next;

        public Ring(Func<ulong, AuditRow> read, ulong count, ulong capacity, ulong before)
        {
            (_read, _forgotten) = (read, count - Math.Min(count, capacity));
            _next = _forgotten;
            for (ulong high = count; _next < high;)
            {
                ulong middle = high - ((high - _next) / 2);
                (_next, high) = read(middle).Number < before ? (middle, high) : (_next, middle - 1);
            }

            StepBack();
        }

        public AuditRow? Current { get; private set; }

        public void StepBack() => Current = _next > _forgotten ? _read(_next--) : null;
    }
}
