using Predastore.Actors.Alerts;
using Predastore.Testing;
using static Predastore.Actors.Tests.Alerts.WatchBench;

namespace Predastore.Actors.Tests.Alerts;

public sealed class ProblemLogSpecs
{
    [Fact]
    public void Copies_should_agree_in_whatever_order_they_are_merged()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            (ProblemLog a, ProblemLog b, ProblemLog c) = (Draw(random), Draw(random), Draw(random));
            ProblemLog all = ProblemLogs.Merge(ProblemLogs.Merge(a, b), c);

            Assert.True(ProblemLogFormat.Write(all)
                .SequenceEqual(ProblemLogFormat.Write(ProblemLogs.Merge(b, ProblemLogs.Merge(c, a)))), $"seed {seed}");
            Assert.Equal(all, ProblemLogs.Merge(a, all));
        }
    }

    [Fact]
    public void Damaged_bytes_should_never_be_taken()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            ProblemLog log = Draw(random);
            byte[] bytes = ProblemLogFormat.Write(log);
            Assert.Equal(log, ProblemLogFormat.Read(bytes));

            Assert.Null(ProblemLogFormat.Read(bytes.AsSpan(0, random.Next(bytes.Length))));
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            Assert.Null(ProblemLogFormat.Read(bytes));
        }
    }

    [Fact]
    public void Log_of_level_6_should_keep_opening()
    {
        var bench = new WatchBench { Log = new() { TargetsRevision = 2 } };
        bench.Log.Targets = new() { Targets = { bench.Target } };
        bench.See(70, new Actors.Problems.Problem("disk-full", "warning", "h:/a", "m", "c") { Node = 3 });
        bench.Log =
            bench.Log.Change(_ => true, one => one.Acknowledgement = new() { Revision = 1, UntilMs = 5, Severity = "warning" });
        bench.See(40);

        AssertGolden(bench.Log, level: 6);
    }

    [Fact]
    public void Log_of_level_7_should_keep_opening()
    {
        var bench = new WatchBench();
        var lost = new Actors.Problems.Problem("objects-lost", "critical", "objects", "m", "c");
        bench.See(70, lost with { Extent = 1 });
        bench.See(10, lost with { Extent = 2 });

        Assert.Equal(1u, bench.Log.Episodes[0].Sent[0].Rises);
        AssertGolden(bench.Log, level: 7);
    }

    private static void AssertGolden(ProblemLog log, int level)
    {
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            File.WriteAllBytes(Path.Combine(folder, "problems"), ProblemLogFormat.Write(log));
        string golden = Path.Combine(Checkout.Root, $"tests/Predastore.Actors.Tests/golden/level-{level}/problems");
        Assert.Equal(log, ProblemLogFormat.Read(File.ReadAllBytes(golden)));
    }

    [Fact]
    public void Brief_problems_should_not_displace_those_that_sent_an_alert()
    {
        var bench = new WatchBench();
        bench.See(70, Full);
        for (int round = 0; round < 3; round++)
        {
            bench.See(40);
            bench.See(10, [.. Enumerable.Range(0, 700).Select(number => Offline with { Subject = $"{round}/{number}" })]);
        }

        Assert.Equal(ProblemLogs.OpenMax + ProblemLogs.BriefMax + 1, bench.Log.Episodes.Count);
        Assert.Contains(bench.Log.Episodes, one => one.Subject == Full.Subject);
        Assert.All(
            bench.Log.Pruned(bench.NowMs + (long)ProblemLogs.KeptFor.TotalMilliseconds).Episodes, one => Assert.True(one.IsOpen));
    }

    private static ProblemLog Draw(Random random) => new()
    {
        TargetsRevision = (ulong)random.Next(2),
        Targets = random.Next(3) == 0 ? null
            : new() { Targets = { new Actors.Metadata.AlertTargetRow { Connection = new(), CreatedMs = random.Next(3) } } },
        Episodes =
        {
            from id in Enumerable.Range(1, 4)
            where random.Next(3) > 0
            select new Episode
            {
                Id = (ulong)id,
                EndedMs = random.Next(3),
                IsDue = random.Next(2) == 0,
                IsDuplicate = random.Next(4) == 0,
                Text = new() { Revision = (uint)random.Next(2), Message = $"{random.Next(3)}" },
                Acknowledgement = random.Next(2) == 0 ? null
                    : new() { Revision = (uint)random.Next(2), UntilMs = random.Next(3) },
                Sent =
                {
                    "ab".Where(_ => random.Next(2) == 0).Select(
                        name => new SentAlert { Target = $"{name}", Count = (uint)random.Next(2), AtMs = random.Next(3) }),
                },
            },
        },
    };
}
