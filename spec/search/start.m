startstate "Initialize" begin Initialize() end;
