using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Server;

/// <summary>What the S3 door says. Never a header, a query or a body: they hold signatures and data.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Warning, "Request {Id}: the cluster could not answer ({Failure}): {Why}")]
    public static partial void StoreFailed(ILogger log, string id, StoreFailure failure, string why);

    [LoggerMessage(2, LogLevel.Error, "Request {Id} failed")]
    public static partial void Failed(ILogger log, string id, Exception error);

    [LoggerMessage(3, LogLevel.Information, "Request {Id} was broken off before the whole answer was sent: {Why}")]
    public static partial void Ended(ILogger log, string id, string why);

    [LoggerMessage(4, LogLevel.Information, "Request {Id}: the client ended the connection before it had its answer")]
    public static partial void Gone(ILogger log, string id);
}
