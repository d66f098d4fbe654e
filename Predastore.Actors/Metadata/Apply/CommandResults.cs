namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Results that several appliers return. Refusal texts are replicated state: another text needs a feature level.
/// </summary>
internal static class CommandResults
{
    public static CommandResult Ok() => new();

    public static CommandResult Refuse(ResultCode code, string message = "") => new() { Code = code, Message = message };

    public static CommandResult InvalidState(string message) => Refuse(ResultCode.ResultInvalidState, message);

    public static CommandResult NoLock()
        => Refuse(ResultCode.ResultInvalidRequest, "Bucket is missing Object Lock Configuration");

    public static CommandResult NoStamps()
        => Refuse(ResultCode.ResultUnsupported, "This cluster gives its versions no stamps, so it takes none from outside.");

    public static CommandResult NoRemote(string name)
        => Refuse(ResultCode.ResultNotFound, $"There is no remote {name}. Enter it with 's3d admin remote set'.");
}
