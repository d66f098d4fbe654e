namespace Predastore.Shards.Segments;

/// <summary>
/// Estimates how much of a store's holes the file system has kept. A punch succeeds on btrfs, and <c>du</c> shows the hole, but
/// the blocks stay in use until their whole extent is dead. Large clusters or records have the same effect. Only compaction frees
/// such blocks. Two measurements limit the estimate: the used space that no file of the store explains, and what the removal of
/// compacted segments has really freed. Where that was little, a trial compaction measures it again from time to time. Pure.
/// </summary>
internal sealed class KeptHoles
{
    // In steps of compaction that find no other work, which come every 5 seconds.
    private const int TrialPauseMin = 6, TrialPauseMax = 720;

    // Smaller shares are lost in the noise of other writers.
    private const double ShareMin = 0.05, TrialShare = 0.5;

    private double _measured;
    private int _trialPause = TrialPauseMin, _stepsToTrial;

    /// <summary>The share of the holes that may be kept, judged by the used space alone.</summary>
    public double ShareMax { get; private set; }

    /// <summary>The share of the holes that counts as dead space.</summary>
    public double Share => IsProven ? Math.Min(_measured, ShareMax) : 0;

    /// <summary>True while compaction is known to free holes.</summary>
    public bool IsProven => _measured >= ShareMin;

    /// <summary>Spares the first trial on a file system that is known to keep holes.</summary>
    public void Expect() => _measured = 1;

    /// <summary>Takes a measurement of the whole file system.</summary>
    public void Limit(long unexplainedBytes, long holeBytes)
        => ShareMax = holeBytes > 0 ? Math.Clamp((double)unexplainedBytes / holeBytes, 0, 1) : 0;

    /// <summary>Takes what the removal of a segment has freed beyond its own count. One with few holes weighs little.</summary>
    public void Learn(long extraBytes, long holeBytes, long segmentBytes)
    {
        double share = Math.Clamp((double)extraBytes / holeBytes, 0, 1);
        _measured += (share - _measured) * Math.Min(0.5, 2.0 * holeBytes / segmentBytes);
        if (share >= TrialShare)
            (_trialPause, _stepsToTrial) = (TrialPauseMin, 0);
    }

    /// <summary>Counts an idle step, and returns true if a trial is due.</summary>
    public bool CountIdleStep()
    {
        _stepsToTrial = Math.Max(-1, _stepsToTrial - 1);
        return _stepsToTrial < 0 && ShareMax >= ShareMin && Share < ShareMax;
    }

    /// <summary>Doubles the pause, so that files of other programs cause few useless copies.</summary>
    public void BeginTrial() => (_stepsToTrial, _trialPause) = (_trialPause, Math.Min(2 * _trialPause, TrialPauseMax));
}
