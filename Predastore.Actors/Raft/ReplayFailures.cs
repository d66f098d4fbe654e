namespace Predastore.Actors.Raft;

/// <summary>
/// Counts the recoveries of a replica that have run out of memory in a row. The requests that wait for the replica hold the
/// memory that it lacks, so only a new process gets out of that. One actor at a time.
/// </summary>
internal sealed class ReplayFailures
{
    private const int OutOfMemoryMax = 3;

    private int _outOfMemory;

    public void NoteSuccess() => _outOfMemory = 0;

    /// <summary>Notes a failed recovery. Returns why the process must end, or null to try again.</summary>
    public string? Note(Exception error)
        => error.GetBaseException() is OutOfMemoryException && ++_outOfMemory >= OutOfMemoryMax
            ? $"the metadata replica has run out of memory {OutOfMemoryMax} times while replaying its journal; "
                + "start the node again, and give it more memory if this repeats"
            : null;
}
