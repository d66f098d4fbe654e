using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Tests.Door;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>
/// Clients write and the sender is killed between any two of its requests, also when the store has acted and the response is
/// lost. FOREIGN_SEEDS is the number of seeds of each case.
/// </summary>
public sealed class S3TargetSeedSpecs(ITestOutputHelper output)
{
    private static readonly string[] Keys = ["a", "a/b", "c"];
    private static readonly int[] FailedSeeds = [.. Seeds.Failed("s3-target").Select(seed => (int)seed)];

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, true)]
    public async Task Target_should_get_the_versions_through_kills(bool hasVersions, bool deletes, bool refuses)
    {
        int seeds = int.Parse(Environment.GetEnvironmentVariable("FOREIGN_SEEDS") ?? "20", CultureInfo.InvariantCulture),
        kills = 0;
        foreach (int seed in Enumerable.Range(Seeds.Next() % 1_000_000_000, seeds).Concat(FailedSeeds))
        {
            using var store = new ModelStore();
            using var source = new S3TargetSource(store);
            var run = new Run(new Random(seed), source, new ModelS3TargetStore(source.Time));
            try
            {
                await run.TroubleAsync(hasVersions, deletes, refuses);
                await run.CheckAsync(deletes, refuses);
                kills += run.Kills;
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"Seed {seed}: {error.Message}\n{string.Join(", ", run.Log)}", error);
            }
        }

        output.WriteLine($"{seeds} seeds, {kills} kills");
        Assert.True(kills > seeds);
    }

    private sealed class Run(Random random, S3TargetSource source, ModelS3TargetStore other)
    {
        private bool _hasLocks, _isKilled;
        private int _writes;

        public int Kills { get; private set; }

        public List<string> Log { get; } = [];

        public async Task TroubleAsync(bool hasVersions, bool deletes, bool refuses)
        {
            _hasLocks = hasVersions && random.Next(3) == 0;
            other.State = other.State with { HasVersions = hasVersions, HasLocks = _hasLocks };
            await source.CreateAsync(_hasLocks || random.Next(2) == 0 ? Versioning.Enabled : Versioning.Off, _hasLocks);
            for (int left = random.Next(12); left > 0; left--)
                await WriteAsync();
            await source.LinkAsync(deletes);
            source.Connect(other);

            (source.Sender.Step, other.Step) = (StepAsync, StepAsync);
            other.Admit = _
                => _ = refuses && random.Next(2) == 0
                    ? throw new S3TargetRefusalException(ReplicationFaultKind.Quota, "It is full.")
                    : _;
            for (int pass = 0; pass < 25; pass++)
            {
                await WriteAsync();
                source.Time.Advance(TimeSpan.FromSeconds(1));
                try
                {
                    _isKilled = false;
                    await source.PassAsync((uint)random.Next(1, 5));
                }
                catch (ReplicationException)
                {
                    Kills++;
                }
            }

            (source.Sender.Step, other.Step, other.Admit) = (_ => Task.CompletedTask, _ => Task.CompletedTask, _ => { });
            await source.DrainAsync(3);
        }

        public async Task CheckAsync(bool deletes, bool refuses)
        {
            foreach (string key in Keys)
            {
                string[] here = [.. (await source.VersionsAsync(key)).Select(LineOf)],
                there = [.. other.Of(key).Select(one => LineOf(one.Row))];
                string both = $"{key}: here {string.Join(" | ", here)}\nthere {string.Join(" | ", there)}";
                bool holds = (other.State.HasVersions, deletes, refuses) switch
                {
                    (false, _, _) => there.SequenceEqual(here.TakeLast(1).Where(line => line != "marker")),
                    (_, true, false) => there.SequenceEqual(here),
                    (_, true, _) => there.LastOrDefault() == here.LastOrDefault() && there.ToHashSet().SetEquals(here),
                    _
                        => there.Where(here.Contains).Where(line => line != "marker")
                            .SequenceEqual(here.Where(line => line != "marker")),
                };
                Assert.True(holds, both);
            }

            // A refused version that lands late changes the order.
            Assert.DoesNotContain(await source.CompareAsync(isDeep: true), one => one.Kind switch
            {
                FindingKind.FindingExtra => deletes,
                FindingKind.FindingChanged => !refuses,
                _ => true,
            });
        }

        private static string LineOf(VersionRow row) => row.DeleteMarker
            ? "marker"
            : $"{row.Etag[..4]}{row.Etag[32..]} {row.Tags.FirstOrDefault()?.Value} {(row.LegalHold ? "held" : "")}";

        private static string NameOf(VersionRow row) => (row.IsNull ? "null:" : "") + (row.DeleteMarker ? "-" : row.Etag[..4]);

        private async Task StepAsync(string step)
        {
            if (step is "after put" or "after delete" or "after complete")
                Log.Add($"THERE {other.LastChange}");
            if (!_isKilled && random.Next(25) == 0)
                await WriteAsync();
            if (!_isKilled && (_isKilled = random.Next(25) == 0))
                Log.Add($"KILL {step}");
            if (_isKilled)
                throw new ReplicationException(ReplicationFaultKind.Unreachable, "The sender is dead.");
        }

        private async Task WriteAsync()
        {
            string key = Keys[random.Next(Keys.Length)], text = $"{++_writes}";
            List<VersionRow> rows = await source.VersionsAsync(key);
            VersionRow? row = rows.Count == 0 ? null : rows[Math.Min(random.Next(rows.Count + 1), rows.Count - 1)];
            string id = row is null ? "" : VersionId.Format(row);
            var lockedRow = new VersionRow
            {
                Retention = new Retention { Mode = LockMode.LockGovernance, UntilMs = source.NowMs + 86_400_000 },
            };
            (string what, Task work) = random.Next(12) switch
            {
                0 or 1 => ("mark", source.DeleteAsync(key)),
                2 or 3 when row is not null => ($"erase #{rows.IndexOf(row)}", source.DeleteAsync(key, id)),
                4 when row is { DeleteMarker: false }
                    => ("tag", source.UpdateAsync(
                        key, id, new() { SetTags = true, Tags = { new Pair { Name = "n", Value = text } } })),
                5 or 6 when row is { DeleteMarker: false } && _hasLocks
                    => ("hold", source.UpdateAsync(key, id, new() { LegalHold = !row.LegalHold })),
                5 when !_hasLocks
                    => ("switch", source.VersioningAsync(random.Next(2) == 0 ? Versioning.Enabled : Versioning.Suspended)),
                7 => ("parts", source.PutAsync(key, [text, "second", "third"])),
                8 when _hasLocks => ("locked", source.PutAsync(key, [text], lockedRow)),
                _ => ("put", (Task)source.PutAsync(key, [text])),
            };
            await work;
            Log.Add($"{what} {key} [{string.Join(' ', (await source.VersionsAsync(key)).Select(NameOf))}]");
        }
    }
}
