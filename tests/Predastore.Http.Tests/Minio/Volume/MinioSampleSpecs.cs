using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>The whole read path on files that MinIO wrote, compared with what MinIO responded about them.</summary>
[Trait("Tier", "Full")]
public sealed class MinioSampleSpecs
{
    private static readonly string[] Drives = ["d8", "d3", "d5", "d1", "d7", "d2", "d6", "d4"];

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public async Task Listing_should_have_what_MinIO_listed(string release)
    {
        MinioSample sample = MinioSample.Of(release);
        using ScratchDrives drives = sample.Unpack();
        MinioStore store = await OpenAsync(drives, Drives);

        Assert.Equal(["locked", "packages", "plain", "secret"], (await store.ListBucketsAsync(default)).Buckets);
        foreach (IGrouping<string, SampleVersion> bucket in sample.Versions.GroupBy(version => version.Bucket))
        {
            List<ListedVersion> listed = [];
            for (string? after = ""; after is not null;)
            {
                StoredPage page = await store.ListAsync(bucket.Key, "", after, 2, default);
                listed.AddRange(page.Keys.SelectMany(key => VolumeHeaders.Listed(bucket.Key, key, MinioSample.Kms)));
                after = page.Last;
            }

            Assert.Equal(
                bucket.Select(one => (one.Key, one.VersionId, one.ModifiedMs, one.Etag is null, one.Etag ?? "", one.Size, "")),
                listed.Select(one => (one.Key, one.Id, one.ModifiedMs, one.DeleteMarker, one.Etag, (long)one.Size, one.Doubt)));
        }
    }

    [Theory]
    [InlineData(MinioSample.JsonKeys, "")]
    [InlineData(MinioSample.JsonKeys, "d2 d7")]
    [InlineData(MinioSample.BinaryKeys, "")]
    [InlineData(MinioSample.BinaryKeys, "d1 d3 d6 d8")]
    public async Task Versions_should_be_what_MinIO_served(string release, string offline)
    {
        MinioSample sample = MinioSample.Of(release);
        using ScratchDrives drives = sample.Unpack();
        MinioStore store = await OpenAsync(drives, [.. Drives.Except(offline.Split(' '))]);
        var random = new Random(1);
        foreach (SampleVersion expected in sample.Versions.Where(version => version.Etag is not null))
        {
            StoredKey key = await store.ReadKeyAsync(expected.Bucket, expected.Key, isStrict: true, default);
            VotedVersion voted = Assert.Single(key.Versions, one => one.Version.Id == expected.VersionId);

            // With reduced redundancy it has one parity shard.
            Assert.Equal(expected.Key == "reduced" && offline.Split(' ').Length == 4, voted.Doubt is not null);
            if (voted.Doubt is not null)
                continue;
            MinioKeys? keys = MinioSample.KeysOf(expected.Bucket, expected.Key, voted.Version);
            var shards = new ShardReader(store.Calls, expected.Bucket, key, voted) { Confirms = offline.Length == 0 };
            var reader = new VersionReader(shards, voted.Version, keys);
            byte[] bytes = await reader.ReadAsync(0, expected.Size).JoinAsync();
            VersionRow row = VolumeHeaders.Read(voted.Version, keys).Headers;

            Assert.Equal(expected, expected with
            {
                Sha256 = Convert.ToHexStringLower(SHA256.HashData(bytes)),
                Checksum = row.Checksum?.Value.ToBase64(),
                Tags = string.Join('&', row.Tags.Select(tag => $"{tag.Name}={tag.Value}").Order(StringComparer.Ordinal)),
                IsHeld = row.LegalHold,
                IsRetained = row.Retention is not null,
            });
            foreach (int offset in new[] { random.Next(bytes.Length), Math.Max(0, bytes.Length - 6100), bytes.Length / 8 })
            {
                int length = Math.Min(bytes.Length - offset, 6000);
                await reader.ReadAsync(offset, length).ShouldBeAsync(bytes.AsMemory(offset, length));
            }
        }
    }

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public async Task Encrypted_user_should_be_read(string release)
    {
        using ScratchDrives drives = MinioSample.Of(release).Unpack();
        var system = new MinioSystem(await OpenAsync(drives, Drives), MinioSample.Kms);

        byte[]? user = await system.ReadAsync("config/iam/users/reader/identity.json", default);

        Assert.Contains("\"secretKey\":\"secret-of-reader\"", Encoding.UTF8.GetString(user!));
        Assert.Null(await system.ReadAsync("config/iam/users/nobody/identity.json", default));
    }

    [Fact]
    public async Task Set_without_a_quorum_should_deny_no_key()
    {
        MinioSample sample = MinioSample.Of(MinioSample.BinaryKeys);
        using ScratchDrives drives = sample.Unpack();
        MinioShape shape = (await MinioSystem.InspectAsync(drives.Calls(Drives), MinioSample.Kms, null, default)).Shape;
        var store = new MinioStore(
            drives.Calls(Drives.Except(sample.FilesOf("plain", "p").Skip(1).Select(file => file.Drive))), shape);

        var error = await Assert.ThrowsAsync<MinioVolumeException>(() => store.ReadKeyAsync("plain", "p", true, default));
        Assert.True(error.IsOutage);
        await Assert.ThrowsAsync<MinioVolumeException>(() => store.ListAsync("plain", "", "", 100, default));
    }

    [Fact]
    public async Task System_object_should_have_a_limit()
    {
        var system = new MinioSystem(new MinioStore(new DriveCalls(() => [], null, TimeProvider.System), null), MinioKms.None);
        foreach (int size in new[] { MinioSystem.ObjectBytesMax, MinioSystem.ObjectBytesMax + 1 })
        {
            var set = MemorySet.Of(XlFile.Object(0, 1, 1, 0, size), new Random(1), new byte[size]);
            if (size == MinioSystem.ObjectBytesMax)
                Assert.Equal(size, (await system.ReadAsync(set.Key(), default))!.Length);
            else
                await Assert.ThrowsAsync<MinioVolumeException>(() => system.ReadAsync(set.Key(), default));
        }
    }

    private static async Task<MinioStore> OpenAsync(ScratchDrives drives, string[] online)
    {
        DriveCalls calls = drives.Calls(online);
        return new MinioStore(calls, (await MinioSystem.InspectAsync(calls, MinioSample.Kms, null, default)).Shape);
    }
}
