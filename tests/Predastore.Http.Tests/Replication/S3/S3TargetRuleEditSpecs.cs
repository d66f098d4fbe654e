using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>Edits of the rules, with a model of a third-party target.</summary>
public sealed class S3TargetRuleEditSpecs
{
    [Fact]
    public async Task Deletion_of_the_newer_version_after_an_edit_should_bring_back_the_older_one_without_versioning()
    {
        using var sourceStore = new ModelStore();
        using var source = new S3TargetSource(sourceStore);
        ModelS3TargetStore other = await StartAsync(source, hasVersions: false, "d/a/");
        await source.PutAsync("d/a/k", ["old"]);
        string newer = await source.PutAsync("d/a/k", ["new"]);
        await source.DrainAsync();

        await source.EditAsync("d/");
        await source.DeleteAsync("d/a/k", newer);
        await source.DrainAsync();

        Assert.Equal(["old"], Texts(other, "d/a/k"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Target_should_agree_after_random_edits_once_a_rule_fits_everything_again(bool hasVersions)
    {
        string[] keys = ["a/1", "a/b/1", "c"], prefixes = ["", "a/", "a/b/", "c"];
        for (int seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            using var sourceStore = new ModelStore();
            using var source = new S3TargetSource(sourceStore);
            ModelS3TargetStore other = await StartAsync(source, hasVersions, "");
            List<(string Key, string Id, string Text)> live = [];
            for (int step = 0; step < 50; step++)
            {
                (string key, int choice) = (keys[random.Next(keys.Length)], live.Count == 0 ? 0 : random.Next(10));
                if (choice < 3)
                    live.Add((key, await source.PutAsync(key, [$"v{step}"]), $"v{step}"));
                else if (choice < 5 && live[random.Next(live.Count)] is var gone && live.Remove(gone))
                    await source.DeleteAsync(gone.Key, gone.Id);
                else if (choice < 8)
                    await source.EditAsync([.. prefixes.Where(_ => random.Next(3) == 0)]);
                else
                    await source.DrainAsync(rows: 2);
            }

            await source.EditAsync("");
            await source.DrainAsync(rows: 2);
            foreach (string key in keys)
            {
                string[] wanted = [.. live.Where(one => one.Key == key).Select(one => one.Text).TakeLast(hasVersions ? 50 : 1)];
                string[] there = Texts(other, key);
                Assert.Equal(
                    $"{seed}: {string.Join(' ', wanted.Order())}, current {wanted.LastOrDefault()}",
                    $"{seed}: {string.Join(' ', there.Distinct().Order())}, current {there.LastOrDefault()}");
            }
        }
    }

    [Fact]
    public async Task Replica_that_a_version_of_another_source_hides_should_be_reported()
    {
        using var sourceStore = new ModelStore();
        using var source = new S3TargetSource(sourceStore);
        using var secondStore = new ModelStore();
        using var second = new S3TargetSource(secondStore, "second");
        ModelS3TargetStore other = await StartAsync(source, hasVersions: true, "");
        await source.PutAsync("k", ["original"]);
        await source.DrainAsync();
        second.Connect(other);
        await second.CreateAsync();
        await second.LinkAsync(deletes: true);
        await second.PutAsync("k", ["from another bucket"]);
        await second.DrainAsync();

        Assert.Contains(await source.CompareAsync(isDeep: false), one => one.Kind == FindingKind.FindingChanged);
    }

    private static string[] Texts(ModelS3TargetStore other, string key)
        => [.. other.Of(key).Select(one => Encoding.UTF8.GetString(one.Bytes))];

    private static async Task<ModelS3TargetStore> StartAsync(S3TargetSource source, bool hasVersions, string prefix)
    {
        var other = new ModelS3TargetStore(source.Time);
        other.State = other.State with { HasVersions = hasVersions, HasLocks = hasVersions };
        source.Connect(other);
        await source.CreateAsync();
        await source.LinkAsync(deletes: true, change: rule => (rule.Prefix, rule.Existing) = (prefix, false));
        return other;
    }
}
