using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Nodes;
using Predastore.Shards.Disk;

namespace Predastore.Host.Features.Figures;

/// <summary>
/// The newest samples of one node, and the records that store them. Record N is at the place N modulo <see cref="Capacity"/>.
/// Places follow from a count and not from the time, so a wrong clock cannot overwrite or expire anything. Each record stands
/// alone, so damage costs only the records that it touches. Pure, and not thread-safe.
/// <code>
/// offset size
///      0    1  format version: 1
///      1    8  the number of the record, from 0
///      9    2  n, at most 497
///     11    n  a FigureSample
///   11+n       zeros
///    508    4  CRC32C of all before it          Numbers are big-endian.
/// </code>
/// </summary>
internal sealed class FigureRing
{
    /// <summary>31 days of 5 minutes, so that a range of 30 days has its first step whole.</summary>
    public const int Capacity = 31 * 24 * 12;

    /// <summary>One sector, so that a torn write touches no other record.</summary>
    public const int RecordBytes = 512;

    private const byte Version = 1;
    private const int NumberAt = 1, LengthAt = 9, SampleAt = 11, CrcAt = RecordBytes - 4;

    // Encoded, a sample takes a fifth of the memory.
    private readonly Dictionary<int, (long Number, byte[] Sample)> _places = [];
    private long _next, _savedBelow;

    public bool HasUnsaved => _savedBelow < _next;

    /// <summary>In the order in which they were added.</summary>
    public IEnumerable<FigureSample> Samples
        => _places.Values.OrderBy(one => one.Number).Select(one => FigureSample.Parser.ParseFrom(one.Sample));

    /// <summary>Takes a stored record, unless it is damaged, misplaced or of another version.</summary>
    public bool TryLoad(int place, ReadOnlySpan<byte> record)
    {
        if (record.Length != RecordBytes || ChecksummedFile.TryDecode(record) is not [Version, ..])
            return false;
        long number = BinaryPrimitives.ReadInt64BigEndian(record[NumberAt..]);
        int length = BinaryPrimitives.ReadUInt16BigEndian(record[LengthAt..]);
        if (number is < 0 or > uint.MaxValue || number % Capacity != place || length > CrcAt - SampleAt)
            return false;
        byte[] sample = record.Slice(SampleAt, length).ToArray();
        try
        {
            _ = FigureSample.Parser.ParseFrom(sample);
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }

        _places[place] = (number, sample);
        _savedBelow = _next = Math.Max(_next, number + 1);
        return true;
    }

    /// <summary>A sample of the same interval as the last one joins it, so that restarts and queries use up no records.</summary>
    public void Add(FigureSample sample)
    {
        if (_next > 0 && FigureSample.Parser.ParseFrom(_places[PlaceOf(_next - 1)].Sample) is var last
            && last.StartMs == sample.StartMs)
        {
            sample = FigureSums.Join(last, sample);
            _savedBelow = Math.Min(_savedBelow, --_next);
        }

        _places[PlaceOf(_next)] = (_next, sample.ToByteArray());
        _next++;
    }

    /// <summary>The records that the file lacks. From now on they count as saved, until <see cref="MarkUnsaved"/>.</summary>
    public FigureRecord[] TakeUnsaved()
    {
        long from = Math.Max(_savedBelow, _next - Capacity);
        _savedBelow = _next;
        return [.. Enumerable.Range(0, (int)(_next - from)).Select(at => Encode(from + at))];
    }

    /// <summary>Takes back records that could not be written.</summary>
    public void MarkUnsaved(FigureRecord[] records)
        => _savedBelow = records.Select(record => record.Number).Append(_savedBelow).Min();

    private static int PlaceOf(long number) => (int)(number % Capacity);

    private FigureRecord Encode(long number)
    {
        byte[] sample = _places[PlaceOf(number)].Sample, content = new byte[CrcAt];
        content[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(content.AsSpan(NumberAt), number);
        BinaryPrimitives.WriteUInt16BigEndian(content.AsSpan(LengthAt), (ushort)sample.Length);
        sample.CopyTo(content, SampleAt);
        return new(number, (long)PlaceOf(number) * RecordBytes, ChecksummedFile.Encode(content));
    }
}

/// <summary>A record of a <see cref="FigureRing"/>, and where it belongs in the file.</summary>
internal sealed record FigureRecord(long Number, long Offset, byte[] Bytes);
