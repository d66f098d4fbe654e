using Predastore.Actors.Metadata;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.MetadataCopies;

/// <summary>The files of a copy, under random histories, damage and power loss.</summary>
public sealed class MetadataCopyFormatSpecs
{
    private readonly Random _random = new(Seeds.Next());

    [Fact]
    public async Task Damage_to_any_file_of_a_sole_disk_should_lose_nothing_and_be_repaired()
    {
        for (int run = 0; run < 48; run++)
        {
            using MetadataCopyBench bench = await RandomStoreAsync(1, 0);
            string directory = bench.Copies[_random.Next(2)].Directory;
            string path = $"{directory}/{bench.Memory.List(directory)[run % 3]}";
            byte[] bytes = bench.Memory.ReadFile(path, 1 << 20);
            int kept = _random.Next(bytes.Length);
            if (run % 4 == 0)
                bench.Memory.FlipBit(path, _random.Next(bytes.Length * 8));
            else if (run % 4 == 1)
                bench.Memory.DeleteFile(path);
            else
                bench.Memory.ReplaceFile(path, run % 4 == 2 ? new byte[bytes.Length] : [.. bytes.Take(kept)]);
            Assert.Equal((run, "d1"), (run, bench.DisksWith()));

            if (run < 24)
                bench.Worker.Disks[0].Scrub(default);
            else
                bench.Restart();
            await bench.SettleAsync();
            Assert.Equal((run, "d1 d1", 2, false), (run, bench.DisksWith(), bench.Copies.Length, bench.View.Holds.PausesJobs));
        }
    }

    [Fact]
    public async Task Power_loss_at_any_step_of_an_append_or_a_replacement_should_leave_a_copy()
    {
        for (int step = 0; ; step++)
        {
            using MetadataCopyBench bench = new(1, 0);
            await bench.SettleAsync();
            bench.Put("durable");
            await bench.SettleAsync();
            string durable = bench.Hash();

            // Another origin makes the worker append, write new copies, and delete the old ones.
            bench.Execute(SafetyHolds.AfterRollback("test", bench.View.FeatureLevel, bench.View.Counters.Origin)[0]);
            bench.Memory.Power.Restore();
            bench.Memory.Power.CrashAt(step);
            Exception? error = await Record.ExceptionAsync(bench.SettleAsync);
            Assert.True(error is null or SimulatedCrashException, error?.ToString());
            bool hasCrashed = bench.Memory.Power.Crashed;
            bench.Memory.Crash(_random);
            bench.Memory.Power.Restore();
            Assert.True((bench.DisksWith(durable) + bench.DisksWith()).Count('d') >= 2, $"step {step}");

            bench.Restart();
            bench.Put("after");
            await bench.SettleAsync();
            Assert.Equal((step, "d1 d1"), (step, bench.DisksWith()));
            if (!hasCrashed)
                break;
        }
    }

    [Fact]
    public async Task Copy_of_level_four_should_give_the_state_that_was_written()
    {
        // GOLDEN_COPY=DIRECTORY writes the data for a new format.
        string? written = Environment.GetEnvironmentVariable("GOLDEN_COPY");
        string directory = written ?? Path.Combine(AppContext.BaseDirectory, "golden", "level-4", "metadata-copy");
        if (written is not null)
        {
            using MetadataCopyBench bench = await RandomStoreAsync(6, 1);
            string source = bench.Copies[0].Directory;
            Directory.CreateDirectory(written);
            foreach (string name in bench.Memory.List(source))
                await File.WriteAllBytesAsync(Path.Combine(written, name), bench.Memory.ReadFile($"{source}/{name}", 1 << 20));
            await File.WriteAllTextAsync(written + ".sha256", bench.Hash());
        }

        using var masters = new MasterKeys(MetadataCopyBench.Key(1));
        var copy = MetadataCopy.Open(new FileDisk(), directory);
        copy.Verify(default);
        Assert.Null(copy.Damage);
        using RebuiltState state = MetadataCopyBench.Rebuild(copy, masters);
        Assert.Equal(await File.ReadAllTextAsync(directory + ".sha256"), MetadataCopyBench.HashOf(state));
    }

    private async Task<MetadataCopyBench> RandomStoreAsync(int disks, int parity)
    {
        var bench = new MetadataCopyBench(disks, parity);
        for (int round = 0; round < 3; round++)
        {
            RandomLog.Run(bench.Rows, _random, 20);
            bench.Put($"inline-{round}", _random.Next(1, 2000));
            await bench.SettleAsync();
        }

        return bench;
    }
}
