module guarded

go 1.19

require baton.example/baton v0.0.0

replace baton.example/baton => ../../../../client/go
