using System.Text.Json;
using Predastore.Http.Admin;
using Predastore.Http.Iam;

namespace Predastore.Http.Minio.Mc;

/// <summary>Runs the actions of <c>s3d admin</c> for MinIO's calls, so that both have the same checks and audit rows.</summary>
internal static class McAdminCalls
{
    /// <exception cref="AdminException">The action was not carried out.</exception>
    public static async Task<TAnswer> RunAsync<TRequest, TAnswer>(
        this AdminActions actions, IamCall call, AdminContract<TRequest, TAnswer> contract, TRequest request)
    {
        AdminAction action = actions.Find(contract.Name) ?? throw McRefusals.Refuse(contract.Name);
        var caller = new AdminCaller(call.Caller.Key!.Id, call.Caller.From, call.Caller.RequestId)
        {
            Key = call.Caller.Key,
            Facts = call.Caller.Keys,
        };
        byte[]? answer = await action.RunAsync(
            JsonSerializer.SerializeToUtf8Bytes(request, contract.Request), caller, () => Stream.Null, call.Cancel);
        return JsonSerializer.Deserialize(answer, contract.Answer)!;
    }
}
