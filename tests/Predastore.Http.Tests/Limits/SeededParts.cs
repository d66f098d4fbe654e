using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Limits;

/// <summary>A multipart upload whose parts exist only as metadata, so that their number and size cost almost nothing.</summary>
internal sealed class SeededParts(WireDoor door, BucketRow bucket, string uploadId, ChecksumAlgorithm algorithm)
{
    private static long _writes;

    public string Path => $"/{bucket.Name}/big";

    public static async Task<SeededParts> CreateAsync(WireDoor door, ChecksumAlgorithm algorithm, bool isDeclared = true)
    {
        string name = await door.BucketAsync();
        RawAnswer created = await (door.Call("POST", $"/{name}/big") with
        {
            Query = ["uploads"],
            Headers = isDeclared ? [("x-amz-checksum-algorithm", ChecksumNames.Name(algorithm))] : [],
        }).SendAsync();
        QueryResult found = await door.Store.QueryAsync(new Query { GetBucket = new() { Name = name } }, default);
        return new SeededParts(door, found.Bucket, created.Element("UploadId"), algorithm);
    }

    /// <summary>Stores a part. Each seed gives another ETag or checksum.</summary>
    public async Task<PartRow> PutAsync(int number, long bytes = 5 << 20, int etagSeed = 0, int checksumSeed = 0)
    {
        var part = new PartRow { Number = (uint)number, Checksum = ChecksumOf(number, checksumSeed) };
        part.Etag = Convert.ToHexStringLower(Hash($"e {number} {etagSeed}", 16).Span);
        var data = new DataRow
        {
            ObjectHash = Hash($"write {Interlocked.Increment(ref _writes)}", 32),
            Size = (ulong)bytes,
            DataShards = 1,
            Placement = { 1 },
            Digests = { ByteString.Empty },
            Keys = { new WrappedKey { BucketId = bucket.Id } },
        };
        var put = new PutPart { Bucket = bucket.Name, Key = "big", Part = part, Data = data };
        put.UploadId = ByteString.CopyFrom(Convert.FromHexString(uploadId));
        Assert.Equal(ResultCode.ResultOk, (await door.Store.ExecuteAsync(new Command { PutPart = put }, default)).Code);
        return part;
    }

    public async Task<List<PartRow>> PutManyAsync(int count, long bytes = 5 << 20)
    {
        List<PartRow> parts = [];
        for (int number = 1; number <= count; number++)
            parts.Add(await PutAsync(number, bytes));
        return parts;
    }

    public Checksum ChecksumOf(int number, int seed)
        => new() { Algorithm = algorithm, Value = Hash($"c {number} {seed}", ChecksumHash.BytesOf(algorithm)) };

    /// <summary>Sends the list as the AWS SDKs write it, with more elements in each part if they are given.</summary>
    public Task<RawAnswer> CompleteAsync(IEnumerable<PartRow> parts, string more = "")
    {
        string element = ChecksumNames.Element(algorithm);
        string list = string.Concat(parts.Select(part => $"<Part><ETag>&quot;{part.Etag}&quot;</ETag>"
            + $"<{element}>{part.Checksum.Value.ToBase64()}</{element}><PartNumber>{part.Number}</PartNumber>{more}</Part>"));
        byte[] body = Encoding.UTF8.GetBytes($"<CompleteMultipartUpload>{list}</CompleteMultipartUpload>");
        return (door.Call("POST", Path, body) with { Query = [$"uploadId={uploadId}"] }).SendAsync();
    }

    private static ByteString Hash(string text, int bytes)
        => ByteString.CopyFrom(SHA512.HashData(Encoding.UTF8.GetBytes(text)), 0, bytes);
}
