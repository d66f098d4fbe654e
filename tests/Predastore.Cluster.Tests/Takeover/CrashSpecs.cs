using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Power;
using Predastore.Testing;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>
/// Each round consents to one more bucket, and crashes during its conversion. The crashed drives then lose all that the store
/// promises to survive, and must still have every object. The next round continues from a copy that was made before that loss.
/// TAKEOVER_CRASHES is the number of rounds.
/// </summary>
public sealed class CrashSpecs(ITestOutputHelper output)
{
    private const int KeysPerBucket = 8;

    private static readonly int Rounds = TestVariables.Number("TAKEOVER_CRASHES", 12);

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    [Trait("Tier", "Long")]
    public async Task Kills_and_power_cuts_during_the_conversion_should_lose_nothing(string release)
    {
        using PowerTools? tools = PowerTools.TryCreate(out string why);
        Skip.If(tools is null, $"the library that stands for a disk without power needs a C compiler: {why}");
        using var lab = new TakeoverLab(new MinioLayout { Release = release });
        lab.Hosts.Logs.ExpectDiskErrors();
        string root = lab.Hosts.Data(1), saved = lab.Hosts.PathOf("saved");
        string[] buckets = [.. Enumerable.Range(0, Rounds).Select(round => $"bucket{round:000}")];
        List<string> expected = [];
        await lab.WithMinioAsync(async (_, old) =>
        {
            await SourceObjects.EachAsync(buckets.Index(), async bucket =>
            {
                await old.PutBucketAsync(bucket.Item);
                await old.VersioningAsync(bucket.Item, Amazon.S3.VersionStatus.Enabled);
                for (int number = 0; number < KeysPerBucket + 2; number++)
                    await old.PutAsync(
                        bucket.Item, $"a/{number % KeysPerBucket}", Noise(1 + (number % 3 * 70_000), bucket.Index + number));
            });
            expected = await DescribeAsync(old);
        });
        await lab.StartLimitedAsync();
        await lab.PrepareConsentAsync();
        await lab.Hosts.StopAsync(1);

        int halfDeleted = 0;
        foreach ((int round, string bucket) in buckets.Index())
        {
            Random random = Seeded.From(release.Length, round);
            lab.VariablesOf = _ => tools.Variables(root, null, null);
            await lab.StartAsync();
            int files = lab.Drives.FilesOf(bucket).Count;
            await ConvertUntilAsync(lab, bucket, moment: round % 3, random);
            await lab.Hosts.KillAllAsync();
            bool isCut = random.Next(3) > 0;
            if (isCut)
                tools.Cut(root, round % 2 == 0 ? 0 : random.Next(1, int.MaxValue));
            else
                PowerTools.Forget(root);
            int left = lab.Drives.FilesOf(bucket).Count;
            halfDeleted += left > 0 && left < files ? 1 : 0;

            lab.VariablesOf = _ => new Dictionary<string, string>();
            (await ExternalProgram.RunAsync(["cp", "--archive", root, saved])).Require();
            string loss = round % 2 == 0 ? LoseDrives(lab, random) : await LoseMetadataAsync(lab);
            output.WriteLine($"{round}: {(isCut ? "power cut" : "kill")} with {left} of {files} files left, then {loss}");
            await lab.StartAsync();
            await lab.AdminAsync("recovery resume --migrations");
            StoreComparison.RequireSame(expected, await DescribeAsync(lab.S3));
            await lab.Hosts.KillAllAsync();
            Directory.Delete(root, recursive: true);
            Directory.Move(saved, root);
        }

        Assert.True(halfDeleted > 0, "no crash has hit the deletion");
        await lab.StartAsync();
        await lab.LimitAsync("none");
        await lab.ConvertedAsync();
        Assert.Empty(buckets.SelectMany(lab.Drives.FilesOf));
        StoreComparison.RequireSame(expected, await DescribeAsync(lab.S3));

        async Task<List<string>> DescribeAsync(Amazon.S3.AmazonS3Client s3)
        {
            var lines = new List<string>[buckets.Length];
            await SourceObjects.EachAsync(
                buckets.Index(), async one => lines[one.Index] = await StoreComparison.DescribeAsync(s3, one.Item));
            return [.. lines.SelectMany(some => some)];
        }
    }

    // The moments are: some time after the consent, the rename of the bucket, and the deletion of its first file.
    private static async Task ConvertUntilAsync(TakeoverLab lab, string bucket, int moment, Random random)
    {
        await lab.LimitAsync("2MiB");
        await lab.AdminAsync($"migrate reclaim --bucket {bucket} --yes");
        string renamed = lab.Drives[1 + random.Next(4), $"{MinioDrives.Reclaiming}/{bucket}"];
        if (moment == 0)
            await Task.Delay(random.Next(1500));
        else if (!SpinWait.SpinUntil(HasCome, ServerHosts.Limit))
            Assert.Fail(await lab.AdminAsync("migrate status"));

        bool HasCome() => Directory.Exists(renamed)
            && (moment == 1 || Enumerable.Range(0, KeysPerBucket).Any(key => !File.Exists($"{renamed}/a/{key}/xl.meta")));
    }

    private static string LoseDrives(TakeoverLab lab, Random random)
    {
        int[] lost = [.. lab.Drives.Numbers.OrderBy(_ => random.Next()).Take(2)];
        foreach (int drive in lost)
        {
            Directory.Delete(lab.Drives[drive], recursive: true);
            Directory.CreateDirectory(lab.Drives[drive]);
        }

        return $"drives {lost[0]} and {lost[1]} are lost";
    }

    // Only the metadata copies beside the shards are left.
    private static async Task<string> LoseMetadataAsync(TakeoverLab lab)
    {
        string[] lost = [.. lab.Drives.Numbers.SelectMany(drive => Directory.GetDirectories(lab.Drives[drive, MinioDrives.Store]))
            .Where(directory => Path.GetFileName(directory) != "disk")];
        Assert.NotEmpty(lost);
        Array.ForEach(lost, directory => Directory.Delete(directory, recursive: true));
        await lab.Hosts.Admin.RunAsync(["recover", "--yes", .. lab.Volumes]);
        return "the metadata is recovered from the disks";
    }
}
