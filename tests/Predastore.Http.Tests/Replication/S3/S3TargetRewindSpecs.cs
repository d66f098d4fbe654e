using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>Rewind brings back versions whose deletion a third-party target has received, or is just receiving.</summary>
public sealed class S3TargetRewindSpecs
{
    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    [InlineData(false, true, true)]
    public async Task Target_should_get_the_restored_versions(bool hasVersions, bool deletes, bool losesResponse)
    {
        using var store = new ModelStore();
        using var source = new S3TargetSource(store);
        var target = new ModelS3TargetStore(source.Time);
        target.State = target.State with { HasVersions = hasVersions };
        await source.CreateAsync();
        await RewindAsync(new() { Set = new() { Setting = new() { KeepSeconds = 3600 } } });
        await source.LinkAsync(deletes);
        source.Connect(target);
        await source.PutAsync("key", ["first"]);
        await source.PutAsync("key", ["in", "parts"]);
        await source.PutAsync("hidden", ["text"]);
        await source.DeleteAsync("hidden");
        await source.DrainAsync();

        foreach (string key in (string[])["key", "hidden"])
        {
            ulong before = (await RewindAsync(new() { Mark = true })).Index;
            string current = target.Of(key).Select(one => one.Row.Etag).LastOrDefault("");
            foreach (VersionRow row in (await source.VersionsAsync(key)).Where(row => key == "key" || row.DeleteMarker))
                await source.DeleteAsync(key, VersionId.Format(row));
            target.Step = step => losesResponse && step == "after delete"
                ? throw new ReplicationException(ReplicationFaultKind.Unreachable, "The response is lost.")
                : Task.CompletedTask;
            Assert.True(await Record.ExceptionAsync(() => source.DrainAsync()) is null or ReplicationException);
            target.Step = _ => Task.CompletedTask;

            var point = new RewindPoint { Bucket = "source", BeforeChange = before };
            await RewindAsync(new() { Restore = new() { Point = point, Mode = RestoreMode.Exact } });
            await source.DrainAsync();

            Assert.Equal(current, target.Of(key).Select(one => one.Row.Etag).LastOrDefault(""));
            Assert.DoesNotContain(
                await source.CompareAsync(isDeep: true), one => deletes || one.Kind != FindingKind.FindingExtra);
        }

        async Task<CommandResult> RewindAsync(ChangeRewind change)
        {
            CommandResult result = await store.ExecuteAsync(new Command { ChangeRewind = change }, default);
            Assert.Equal(ResultCode.ResultOk, result.Code);
            return result;
        }
    }
}
