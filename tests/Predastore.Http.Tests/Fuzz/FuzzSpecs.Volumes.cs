using System.Diagnostics;
using System.Text;
using System.Text.Json;
using CsCheck;
using Predastore.Actors.Remotes;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Minio.Volume;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>The metadata on MinIO's drives. Most edits get a new checksum, so that they reach the parser.</summary>
public sealed partial class FuzzSpecs
{
    // Far above any real time, so that a busy machine does not exceed it.
    private static readonly TimeSpan VolumeInputTimeMax = TimeSpan.FromSeconds(20);

    // New ones each time, because a later edit may change the map.
    private static object?[] PackedValues =>
    [
        null, true, "", "text", "-1", "99999999999999999999", "e30=", "bnVsbA==", new byte[16], new Fields(), new[] { 1 },
        new[] { 2, 1, 4, 3 }, new[] { -1 }, new[] { long.MaxValue, 1 }, new object[] { new byte[] { 0, 0, 2, 2, 0, 4 } },
        0, 1, 2, 3, 4, -1, 33, 1024, 16 << 20, 5L << 40, int.MaxValue, long.MaxValue, long.MinValue,
    ];

    private static (MinioSample Sample, string Bucket, string Key)[] SampleKeys => field ??=
        [.. MinioSample.All.SelectMany(sample => sample.Versions.Select(one => (sample, one.Bucket, one.Key))).Distinct()];

    [Fact]
    public void Volume_metadata_should_give_what_its_bytes_say_or_be_refused() => FuzzVolume(
        random =>
        {
            (MinioSample sample, string bucket, string key) = random.Pick(SampleKeys);
            return EditMetadata(sample.FilesOf(bucket, key)[0].File, random);
        },
        file => file.Length,
        file =>
        {
            IReadOnlyList<XlVersion> versions = XlMeta.Parse(file).Versions;
            Fields[] expected = [.. XlFile.EntriesOf(XlFile.Split(file).Body).Select(XlFile.VersionOf)];
            Assert.Equal(expected.Length, versions.Count);
            foreach ((Fields fields, XlVersion version) in expected.Zip(versions))
            {
                var id = new Guid((byte[])fields["ID"]!, bigEndian: true);
                Assert.Equal((id == Guid.Empty ? "null" : $"{id}", (long)fields["MTime"]!), (version.Id, version.ModifiedNs));
                if (!version.IsDeleteMarker)
                    CheckLayout(fields, version);
            }
        });

    [Fact]
    public void Volume_version_should_give_the_stored_bytes_or_be_refused() => FuzzVolume(
        random =>
        {
            (MinioSample sample, string bucket, string key) =
                random.Pick(Array.FindAll(SampleKeys, one => one.Key != "blocks" && one.Key != "history"));
            (string Drive, byte[] File)[] files = sample.FilesOf(bucket, key);
            (byte[] edited, XlVersion original) = (EditMetadata(files[0].File, random), sample.VersionOf(bucket, key));
            (MemorySet set, MemorySet intact) = (new MemorySet(files.Length), new MemorySet(files.Length));
            foreach ((int place, (string drive, byte[] file)) in files.Index())
            {
                (set.Files[place], intact.Files[place]) = (edited, file);
                foreach (XlPart part in original.Parts)
                {
                    set.Parts[(place, part.Number)] = intact.Parts[(place, part.Number)] = sample.Files.GetValueOrDefault(
                        $"{drive}/{bucket}/{key}/{original.DataDirectory}/part.{part.Number}")
                        ?? XlMeta.Parse(file).Versions[0].Inline.ToArray();
                }
            }

            // The end of a large version is found through its index.
            return (Bucket: bucket, Key: key, Set: set, Intact: intact, Offset: Math.Max(0, original.Size - 5000));
        },
        _ => 5 * XlMeta.BlockBytesMax / BytesPerByteMax,
        input =>
        {
            if (input.Set.Key() is not { Versions: [var voted] } stored
                || VolumeHeaders.Listed(input.Bucket, input.Key, voted, MinioSample.Kms) is { IsDoubtful: true })
                throw new InvalidDataException("it is not served");
            (XlVersion version, XlVersion original) = (stored.Versions[0].Version, input.Intact.Open().Version);
            _ = VolumeHeaders.Read(version, MinioSample.KeysOf(input.Bucket, input.Key, version));
            long length = Math.Clamp(version.Size - input.Offset, 0, 5000);
            byte[] bytes = Read(input.Set);

            // Only the ETag reveals a changed layout of plain data.
            Assert.Equal(length, bytes.Length);
            if (LayoutOf(version) == LayoutOf(original) || version is { Encryption: not null, IsCompressed: false, Size: < 100 })
                Assert.Equal(Read(input.Intact), bytes);

            byte[] Read(MemorySet set)
            {
                (ShardReader shards, XlVersion one) = set.Open();
                var reader = new VersionReader(shards, one, MinioSample.KeysOf(input.Bucket, input.Key, one));
                return AtOnce(reader.ReadAsync(input.Offset, length).JoinAsync());
            }
        });

    [Fact]
    public void Volume_format_should_give_a_place_for_its_drive_or_be_refused() => FuzzVolume(
        Gen.OneOf(
            Near(Encoding.UTF8.GetString(MinioSample.All[1].Files["d1/.minio.sys/format.json"])),
            Near(Encoding.UTF8.GetString(ScratchDrives.Format("a", [["a", "b"], ["c", "d"]]))),
            OneOf("\"a\"", "\"b\"", "\"c\"", "\"d\"", "\"\"", "null", "[]", "1").Array[0, 3].Array[0, 3].Select(
                sets => Encoding.UTF8.GetString(ScratchDrives.Format("a", [])).Replace(
                    "[]", $"[{string.Join(',', sets.Select(set => $"[{string.Join(',', set)}]"))}]", StringComparison.Ordinal)))
            .Select(Encoding.UTF8.GetBytes),
        json => json.Length,
        json =>
        {
            DriveMap map = DriveMap.Of([(new MemorySet(0), ScratchDrives.State("/drive", json))], null);
            if (map.Pools.Count == 0)
                throw new InvalidDataException(Assert.Single(map.Refusals.Concat(map.Failures)));
            JsonElement format = JsonElement.Parse(json), place = format.GetProperty("xl");
            Assert.Equal(format.TryGetProperty("id", out JsonElement id) ? id.GetGuid() : Guid.Empty, map.Id);
            Assert.Equal(
                place.GetProperty("sets").EnumerateArray().Select(set => set.EnumerateArray().Select(drive => $"{drive}")),
                map.Sets.Select(set => set.Select(drive => drive.Id)));
            Assert.Equal(place.GetProperty("this").GetString(), Assert.Single(map.Drives, drive => drive.Host is not null).Id);
            Assert.Distinct(map.Drives.Select(drive => drive.Id));
            Assert.All(map.Sets, set => Assert.Equal(Assert.Single(map.SetsOf("key")).Length, set.Length));
            Assert.True(map.Id != Guid.Empty || map.Sets.Count() == 1);
        });

    [Fact]
    public void Volume_configuration_should_give_its_text_or_be_refused()
    {
        const string Key = "config/iam/users/reader/identity.json";
        byte[][] stored = [.. MinioSample.All.Select(sample => sample.SystemObject(Key))];
        byte[][] texts = Array.ConvertAll(stored, one => MinioSample.Kms.OpenConfiguration(Key, one));
        FuzzVolume(
            random =>
            {
                byte[] one = random.Pick(stored);
                int end = 5 + BitConverter.ToInt32(one, 1);
                byte[] header = Edit(one[5..end], random);
                return random.Next(2) == 0
                    ? Edit(one, random)
                    : [1, .. BitConverter.GetBytes(header.Length), .. header, .. one[end..]];
            },
            bytes => bytes.Length,
            bytes => Assert.Contains(MinioSample.Kms.OpenConfiguration(Key, bytes), bytes is [(byte)'{', ..] ? [bytes] : texts));
    }

    private static void CheckLayout(Fields fields, XlVersion version)
    {
        Assert.Equal(
            ((long)fields["EcM"]!, (long)fields["EcBSize"]!, (long)fields["Size"]!),
            (version.DataShards, version.BlockBytes, version.StoredSize));
        Assert.Equal(fields.Numbers("EcDist"), version.Distribution.Select(shard => shard + 1L));
        Assert.Equal(Enumerable.Range(0, version.DataShards + (int)(long)fields["EcN"]!), version.Distribution.Order());
        Assert.Equal(
            fields.Numbers("PartNums").Zip(fields.Numbers("PartSizes")),
            version.Parts.Select(part => ((long)part.Number, part.StoredSize)));
        Assert.Equal(version.StoredSize, version.Parts.Sum(part => part.StoredSize));
        Assert.InRange(version.BlockBytes, XlMeta.BlockBytesMin, XlMeta.BlockBytesMax);
        Assert.All(version.Parts, part => Assert.InRange(part.Size, 0, XlMeta.PartBytesMax));
        Assert.Equal(
            fields.Map("MetaUsr").OrderBy(one => one.Key, StringComparer.Ordinal).GroupBy(one => one.Key.ToLowerInvariant())
                .ToDictionary(same => same.Key, same => Encoding.Latin1.GetString((byte[]?)same.Last().Value ?? [])),
            version.Headers);
    }

    private static string LayoutOf(XlVersion version) => string.Join(
        ' ', version.DataShards, version.BlockBytes, version.IsCompressed, version.Encryption,
        string.Concat(version.Distribution),
        string.Concat(version.Parts.Select(part => (part.Number, part.Size, Convert.ToHexString(part.Index.Span)))));

    private static byte[] EditMetadata(byte[] file, Random random)
    {
        (byte[] body, byte[] inline) = XlFile.Split(file);
        List<byte[]> entries = XlFile.EntriesOf(body);
        int at = random.Next(entries.Count), level = random.Next(8);
        if (level == 0)
            return Edit(file, random);
        if (level < 3)
            return [.. XlFile.Seal(Edit(body, random)), .. level == 1 ? inline : Edit(inline, random)];
        entries[at] = level < 5 ? Edit(entries[at], random) : XlFile.Entry(EditFields(XlFile.VersionOf(entries[at]), random));
        return [.. XlFile.Seal(XlFile.Body(entries)), .. inline];
    }

    private static Fields EditFields(Fields version, Random random)
    {
        for (int left = random.Next(1, 3); left > 0; left--)
        {
            Fields map = random.Pick(version, version, version.Map("MetaSys"), version.Map("MetaUsr"));
            string name = map.Count == 0 ? "new" : random.Pick(map.Keys.ToArray());
            map[name] = map.GetValueOrDefault(name) switch
            {
                byte[] bytes when random.Next(2) == 0 => Edit(bytes, random),
                List<object?> and [byte[] index] => new[] { Edit(index, random) },
                _ => random.Pick(PackedValues),
            };
        }

        // Sizes that do not add up are refused early.
        if (version.ContainsKey("EcM") && random.Next(6) == 0)
        {
            long size = random.Pick(0, 1, 33, random.Next(3000), 1L << random.Next(44));
            (version["PartNums"], version["PartSizes"], version["Size"]) = (new[] { 1 }, new[] { size }, size);
        }

        return version;
    }

    // Up to three places are cut out, repeated, filled or written over.
    private static byte[] Edit(byte[] valid, Random random)
    {
        byte[] bytes = valid;
        for (int left = random.Pick(0, 1, 1, 1, 2, 3); left > 0; left--)
        {
            int at = random.Next(bytes.Length), end = Math.Min(bytes.Length, at + random.Pick(1, 1, 1, 2, 4, 9));
            byte[] old = bytes[at..end];
            byte[] piece = random.Next(8) switch
            {
                0 => [],
                1 => [.. old, .. old],
                2 => [random.Pick<byte>(0xc6, 0xdb, 0xdd, 0xdf, 0xfc, 0x1d), 0x7f, 0xff, 0xff, 0xff],
                3 => [.. Enumerable.Repeat(random.Pick<byte>(0, 0x80, 0x91, 0xff), old.Length)],
                4 or 5 => Array.ConvertAll(old, one => (byte)(one ^ (1 << random.Next(8)))),
                _ => random.Bytes(old.Length),
            };
            bytes = [.. bytes[..at], .. piece, .. bytes[end..]];
        }

        return bytes;
    }

    private static T AtOnce<T>(Task<T> task)
        => task.IsCompleted ? task.GetAwaiter().GetResult() : throw new InvalidOperationException("it waits for nothing");

    private void FuzzVolume<T>(Func<Random, T> draw, Func<T, int> size, Action<T> target)
        => FuzzVolume(Gen.Int.Uniform.Select(seed => draw(new Random(seed))), size, target);

    private void FuzzVolume<T>(Gen<T> inputs, Func<T, int> size, Action<T> target) => Fuzz(inputs, size, input =>
    {
        long started = Stopwatch.GetTimestamp();
        try
        {
            target(input);
        }
        catch (Exception error)
            when (error is InvalidDataException or RemoteStoreException { Fault: RemoteStoreFault.Unreadable })
        {
            throw S3Error.InvalidArgument.Because(error.Message);
        }
        finally
        {
            Assert.InRange(Stopwatch.GetElapsedTime(started), TimeSpan.Zero, VolumeInputTimeMax);
        }
    });
}
