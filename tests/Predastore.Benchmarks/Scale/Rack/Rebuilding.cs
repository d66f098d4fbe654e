namespace Predastore.Benchmarks.Scale.Rack;

/// <summary>Loses disks of a rack whose keepers run, and lets it rebuild their shards.</summary>
internal static class Rebuilding
{
    /// <summary>Returns the shards that were rebuilt in a second, without the first and the last tenth.</summary>
    public static double Lose(this SimulatedRack rack, IReadOnlyCollection<uint> disks)
    {
        rack.Disks.Down.UnionWith(disks);
        rack.Time.Run(TimeSpan.FromDays(1), () => disks.All(disk => rack.View.Use[disk] == 0));
        TimeSpan[] written = [.. rack.Disks.Written.Select(shard => shard.At)];
        int tenth = written.Length / 10;
        return (written.Length - (2 * tenth)) / (written[^(tenth + 1)] - written[tenth]).TotalSeconds;
    }
}
