namespace Predastore.Actors.Transfers;

/// <summary>A worker has not completed a transfer, or its result was lost.</summary>
public sealed class TransferException(TransferFailure failure, Exception? inner = null) : Exception(failure.Text, inner)
{
    public TransferException(Exception cause, bool blamesNode)
        : this(new TransferFailure { Text = cause.Message, BlamesNode = blamesNode }, cause)
    {
    }

    public TransferFailure Failure => failure;
}
