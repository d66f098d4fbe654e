using System.Text.Json;
using Predastore.Http.Admin;

namespace Predastore.Http.Tests.Admin;

internal static class AdminCalls
{
    /// <summary>Runs one of these actions as the server does, through JSON.</summary>
    public static async Task<TAnswer> AskAsync<TRequest, TAnswer>(
        this IEnumerable<AdminAction> actions, AdminContract<TRequest, TAnswer> contract, TRequest request)
    {
        byte[]? answer = await new AdminActions(actions).Find(contract.Name)!.RunAsync(
            JsonSerializer.SerializeToUtf8Bytes(request, contract.Request), new AdminCaller("AKIAADMIN", "", ""),
            () => Stream.Null, CancellationToken.None);
        return JsonSerializer.Deserialize(answer, contract.Answer)!;
    }
}
