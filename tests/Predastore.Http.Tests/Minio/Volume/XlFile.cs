using System.IO.Hashing;
using Google.Protobuf;
using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>Writes <c>xl.meta</c> files, and takes them apart.</summary>
internal static class XlFile
{
    public const string Internal = "x-minio-internal-", Sse = $"{Internal}server-side-encryption-";

    public static readonly Guid DataDirectory = IdOf(0xdd);

    private static readonly byte[] Magic = [.. "XL2 "u8, 1, 0, 3, 0];

    /// <summary>The number 0 gives the null version.</summary>
    public static Guid IdOf(int number) => new(number, 0, 0, new byte[8]);

    public static Fields Marker(int id, long time) => new()
    {
        ["ID"] = IdOf(id).ToByteArray(bigEndian: true),
        ["MTime"] = time,
        ["MetaSys"] = new Fields(),
    };

    /// <summary>A version with parts of these stored sizes.</summary>
    public static Fields Object(int id, long time, int data, int parity, params long[] parts)
    {
        Fields fields = Marker(id, time);
        (fields["DDir"], fields["MetaUsr"]) = (DataDirectory.ToByteArray(bigEndian: true), new Fields());
        (fields["EcM"], fields["EcN"], fields["EcDist"]) = (data, parity, Enumerable.Range(1, data + parity).ToArray());
        (fields["EcBSize"], fields["EcIndex"], fields["CSumAlgo"]) = (1 << 20, 1, 1);
        fields["PartNums"] = Enumerable.Range(1, parts.Length).ToArray();
        (fields["PartSizes"], fields["PartASizes"], fields["Size"]) = (parts, parts, parts.Sum());
        return fields;
    }

    public static byte[] Entry(Fields version) => Packed.Write([version.ContainsKey("EcM")
        ? new Fields { ["Type"] = 1, ["V2Obj"] = version }
        : new Fields { ["Type"] = 2, ["DelObj"] = version }]);

    public static byte[] Body(IReadOnlyList<byte[]> entries)
        => Packed.Write([3, 3, entries.Count, .. entries.SelectMany(entry => new object[] { Array.Empty<byte>(), entry })]);

    /// <summary>A file with the right checksum, and without inline data.</summary>
    public static byte[] Seal(byte[] body) => [.. Magic, .. Packed.Write(body, (long)(uint)XxHash64.HashToUInt64(body))];

    public static byte[] Of(params IEnumerable<Fields> versions) => Seal(Body([.. versions.Select(Entry)]));

    public static KeyFile Listed(byte[] file) => new() { Key = "key", Versions = UnsafeByteOperations.UnsafeWrap(file) };

    public static XlVersion Parse(Fields version) => Assert.Single(XlMeta.Parse(Of(version)).Versions);

    public static (byte[] Body, byte[] Inline) Split(byte[] file)
    {
        using var input = new MemoryStream(file) { Position = Magic.Length };
        byte[] body = (byte[])Packed.Read(input)!;
        _ = Packed.Read(input);
        return (body, file[(int)input.Position..]);
    }

    public static List<byte[]> EntriesOf(byte[] body)
    {
        using var input = new MemoryStream(body);
        _ = (Packed.Read(input), Packed.Read(input));
        return [.. Enumerable.Range(0, (int)(long)Packed.Read(input)!)
            .Select(_ => (byte[])(Packed.Read(input), Entry: Packed.Read(input)).Entry!)];
    }

    public static Fields VersionOf(byte[] entry)
    {
        var fields = (Fields)Packed.Read(new MemoryStream(entry))!;
        return fields.Map(fields["Type"] is 1L ? "V2Obj" : "DelObj");
    }
}
