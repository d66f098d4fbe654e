namespace Predastore.Actors.Nodes;

/// <summary>Kinds of the messages of <see cref="NodePeers"/>. A number is never given to another kind.</summary>
internal static class QuestionKinds
{
    public const uint Report = 4;
    public const uint Scrub = 6;
    public const uint Topology = 16;
    public const uint File = 17;
    public const uint Traffic = 24;
    public const uint RequestTotals = 25;
    public const uint Figures = 26;
    public const uint Support = 27;
    public const uint Watch = 40;
    public const uint DiskTrace = 41;
    public const uint Listen = 43;
    public const uint Load = 44;
    public const uint Latency = 45;
    public const uint Space = 48;
    public const uint Room = 49;
    public const uint Renew = 50;
    public const uint DiskNews = 51;
    public const uint Census = 55;
    public const uint CopyTail = 60;
    public const uint CopySnapshot = 61;
    public const uint CopyCount = 62;
    public const uint Transfer = 70;
    public const uint MinioDrives = 71;
    public const uint Member = 80;
    public const uint ProblemLog = 90;
}
