namespace Predastore.Actors.Rewind;

/// <summary>The sum of what was added in a sliding period. Not thread-safe.</summary>
internal sealed class RecentSum(long periodMs)
{
    private const int Slots = 10;

    private readonly double[] _sums = new double[Slots];
    private long _slot;

    public void Add(double value, long uptimeMs)
    {
        long slot = uptimeMs * Slots / periodMs;
        for (_slot = Math.Max(_slot, slot - Slots); _slot < slot;)
            _sums[++_slot % Slots] = 0;
        _sums[_slot % Slots] += value;
    }

    public double At(long uptimeMs)
    {
        Add(0, uptimeMs);
        return _sums.Sum();
    }
}
